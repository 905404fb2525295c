/** The contract of every bucket. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { openBucket } from './open-bucket.ts';

const BUCKETS = {
  'a folder': () =>
    openBucket({ kind: 'folder', path: join(mkdtempSync(join(tmpdir(), 'ringwatch-bucket-')), 'new') }),
};

describe.each(Object.entries(BUCKETS))('%s', (_name, open) => {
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
    async function* failing() {
      yield Buffer.from('longer');
      throw new Error('the producer failed');
    }
    await expect(bucket.put('1/a', failing())).rejects.toThrow('the producer failed');
    expect(await bucket.list('1')).toEqual([{ name: '1/a', bytes: 3 }]);
  });
});
