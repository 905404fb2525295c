/** @module-tag seaweedfs */
import { randomUUID } from 'node:crypto';
import { copyFileSync, writeFileSync } from 'node:fs';
import { systemClock } from '@ringwatch/kernel/system';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startSeaweedFs, type SeaweedFs } from '../../../../../../../tools/services/index.mjs';
import type { S3Address } from '../bucket-address.ts';
import { bucketContract, failAfter, LARGE, openForTest, readText } from '../bucket.suite.ts';
import { S3Bucket } from './s3-bucket.ts';
import { S3Client } from './s3-client.ts';

let server: SeaweedFs;

beforeAll(async () => {
  const started = await startSeaweedFs();
  if (started.reason !== undefined) throw new Error(started.reason);
  server = started;
});
afterAll(() => server.stop());

function createAddress(): S3Address {
  const { url: endpoint, bucket, credentialsFile } = server;
  return { kind: 's3', endpoint, bucket, credentialsFile, prefix: `tests/${randomUUID()}/` };
}

bucketContract(createAddress);

test('lists all pages', async () => {
  const bucket = new S3Bucket(createAddress(), systemClock, 2);
  const names = ['1/0.5', '1/a', '1/b c', '1/d', '1/e'];
  for (const name of [...names, '1/0/4']) await bucket.put(name, [Buffer.from('x')]);
  expect((await bucket.list('1')).map(({ name }) => name).sort()).toEqual(names);
  await bucket.close();
});

test("signs with the server's time if this machine's clock is wrong", async () => {
  const bucket = new S3Bucket(createAddress(), { ...systemClock, nowMs: () => Date.now() - 86_400_000 });
  await bucket.put('1/a', [LARGE.subarray(0, 4_000_000)]);
  expect(await bucket.list('1')).toHaveLength(1);
  await bucket.close();
});

test('aborts a failed multipart upload', async () => {
  const client = new S3Client(createAddress(), systemClock);
  const listUploads = async (): Promise<string> =>
    String((await client.send({ method: 'GET', key: '', query: { uploads: '' } })).body);
  async function* content(): AsyncGenerator<Uint8Array> {
    yield LARGE;
    expect(await listUploads()).toContain('1/aborted');
    yield* failAfter(Buffer.from('x'));
  }
  await expect(openForTest(createAddress()).put('1/aborted', content())).rejects.toThrow(
    'the producer failed',
  );
  expect(await listUploads()).not.toContain('1/aborted');
  client.close();
});

test('reports a missing bucket as unavailable, not as a loss', async () => {
  const bucket = openForTest({ ...createAddress(), bucket: 'absent' });
  const fault = { code: 'unavailable', detail: expect.stringContaining('NoSuchBucket; create the bucket') };
  await expect(readText(bucket, '1/a', 1)).rejects.toMatchObject(fault);
  await expect(bucket.list('1')).rejects.toMatchObject(fault);
});

test('names a missing file and a wrong key, and uses the corrected file at once', async () => {
  const credentialsFile = `${server.credentialsFile}-rotated`;
  const bucket = openForTest({ ...createAddress(), credentialsFile });
  await expect(bucket.list('1')).rejects.toThrow('it does not exist; create it');
  writeFileSync(credentialsFile, `access_key=${server.accessKeyId}\nsecret_key=wrong`);
  await expect(readText(bucket, '1/a', 1)).rejects.toMatchObject({
    code: 'unavailable',
    detail: expect.stringContaining('correct the secret key'),
  });
  copyFileSync(server.credentialsFile, credentialsFile);
  expect(await bucket.list('1')).toEqual([]);
});

test('reads an object again after the server was killed', { tags: ['full'] }, async () => {
  const bucket = openForTest(createAddress());
  await bucket.put('1/a', [Buffer.from('abc')]);
  await server.kill();
  await expect(readText(bucket, '1/a', 3)).rejects.toMatchObject({ reason: 'bucket_unreachable' });
  await server.restart();
  expect(await readText(bucket, '1/a', 3)).toBe('abc');
});

test('a deletion reveals that the bucket is versioned', async () => {
  await server.createBucket('versioned');
  const address = { ...createAddress(), bucket: 'versioned' };
  const bucket = openForTest(address);
  const keepsDeleted = async () => {
    await bucket.put('1/a', [Buffer.from('x')]);
    await bucket.delete('1/a');
    return bucket.keepsVersions;
  };
  expect(await keepsDeleted()).toBe(false);
  const client = new S3Client(address, systemClock);
  const body = Buffer.from('<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>');
  await client.send({ method: 'PUT', key: '', query: { versioning: '' }, body });
  client.close();
  await expect.poll(keepsDeleted).toBe(true);
});
