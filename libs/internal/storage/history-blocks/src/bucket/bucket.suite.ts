/** The contract of every bucket. */
import { randomBytes } from 'node:crypto';
import { expect, onTestFinished, test } from 'vitest';
import type { BucketAddress } from './bucket-address.ts';
import type { Bucket } from './bucket.ts';
import { openBucket } from './open-bucket.ts';

/** More than one part of S3, and many pieces of Redis. */
export const LARGE = randomBytes(8 * 1024 * 1024 + 1_000);

export function openForTest(address: BucketAddress): Bucket {
  const bucket = openBucket(address);
  onTestFinished(() => bucket.close?.());
  return bucket;
}

export async function readText(bucket: Pick<Bucket, 'read'>, name: string, size: number): Promise<string> {
  return Buffer.concat(await bucket.read(name, [{ offset: 0, size }])).toString();
}

export async function* failAfter(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
  throw new Error('the producer failed');
}

/** @param create returns the address of a new, empty bucket. */
export function bucketContract(create: () => BucketAddress): void {
  const open = (): Bucket => openForTest(create());

  test('stores, reads, lists and deletes objects', async () => {
    const bucket = open();
    expect(await bucket.list('1')).toEqual([]);
    for (const name of ['1/b', '1/a', '10/c'])
      await bucket.put(name, [Buffer.from('abc'), Buffer.from('def')]);
    const parts = await bucket.read('1/a', [
      { offset: 2, size: 2 },
      { offset: 5, size: 1 },
    ]);
    expect(parts.map((part) => Buffer.from(part).toString())).toEqual(['cd', 'f']);
    expect(await bucket.list('1')).toEqual([
      { name: '1/a', bytes: 6 },
      { name: '1/b', bytes: 6 },
    ]);
    await bucket.delete('1/a');
    await bucket.delete('1/a');
    for (const name of ['1/a', '1/b'])
      await expect(bucket.read(name, [{ offset: 5, size: 2 }])).rejects.toMatchObject({ code: 'data_loss' });
  });

  test('keeps the previous object if a write fails', async () => {
    const bucket = open();
    await bucket.put('1/a', [Buffer.from('old')]);
    await expect(bucket.put('1/a', failAfter(LARGE))).rejects.toThrow('the producer failed');
    expect(await bucket.list('1')).toEqual([{ name: '1/a', bytes: 3 }]);
    expect(await readText(bucket, '1/a', 3)).toBe('old');
  });

  test('shows a large object only when it is complete, and returns any range of it', async () => {
    const bucket = open();
    async function* content(): AsyncGenerator<Uint8Array> {
      yield LARGE.subarray(0, 7);
      yield LARGE.subarray(7, -7);
      await expect(readText(bucket, '1/a', 1)).rejects.toMatchObject({ code: 'data_loss' });
      yield LARGE.subarray(-7);
    }
    await bucket.put('1/a', content());
    const ranges = [
      { offset: LARGE.length - 2_000, size: 2_000 },
      { offset: 0, size: LARGE.length },
      { offset: 131_039, size: 2 },
    ];
    const parts = await bucket.read('1/a', ranges);
    for (const [i, { offset, size }] of ranges.entries())
      expect(LARGE.subarray(offset, offset + size).equals(parts[i] as Uint8Array)).toBe(true);
    await expect(bucket.read('1/a', [{ offset: LARGE.length, size: 1 }])).rejects.toMatchObject({
      code: 'data_loss',
    });
  });

  test('shows a replaced object to another client', async () => {
    const address = create();
    const writer = openForTest(address);
    const reader = openForTest(address);
    for (const text of ['old', 'new', '']) {
      await writer.put('1/a', [Buffer.from(text)]);
      expect(await readText(reader, '1/a', text.length)).toBe(text);
      expect(await reader.list('1')).toEqual([{ name: '1/a', bytes: text.length }]);
    }
  });

  test('keeps any name, and lists no subfolder', async () => {
    const bucket = open();
    const names = ['f g/0.5', 'f g/a b+c%20&amp;<d>', "f g/{é}:(x)!*'?#="];
    for (const name of [...names, 'f g/0/4', 'top']) {
      await bucket.put(name, [Buffer.from('x')]);
      expect(await readText(bucket, name, 1)).toBe('x');
    }
    expect(await bucket.list('f g')).toEqual(names.map((name) => ({ name, bytes: 1 })));
  });
}
