import { EmbeddedConsul } from '@ringwatch/consul-client';
import { expect, onTestFinished, test } from 'vitest';
import { ConfigWriter } from './config-writer.ts';
import { RINGWATCH } from './ringwatch-namespace.ts';
import { SourceOfTruth } from './source-of-truth.ts';

const S3 = { kind: 's3', endpoint: 'http://127.0.0.1:8333', bucket: 'history' } as const;
const REDIS = { kind: 'redis', storageCluster: 'second' } as const;
const ROUTE = { hosts: '*', storageCluster: 'main', bucket: 'cold' };

async function open() {
  const kv = await EmbeddedConsul.open();
  onTestFinished(() => kv.close());
  return { writer: new ConfigWriter({ authority: new SourceOfTruth(kv) }) };
}

test('a route needs its bucket, and a bucket needs its storage cluster', async () => {
  const { writer } = await open();
  await expect(writer.put('routes', 'all', ROUTE)).rejects.toThrow('write buckets/cold first');
  await expect(writer.put('buckets', 'cold', REDIS)).rejects.toThrow('write storage-clusters/second first');
  await writer.put('buckets', 'cold', { ...REDIS, storageCluster: 'main' });
  await writer.put('routes', 'all', ROUTE);
  const { warnings } = await writer.plan({ documents: [], prune: ['buckets'] });
  expect(warnings.join()).toContain('buckets/cold is deleted but still used by routes all');
});

test('a plan writes a bucket between its cluster and its route, and deletes in reverse', async () => {
  const { writer } = await open();
  const documents = [
    { family: 'routes', key: 'all', value: ROUTE },
    { family: 'buckets', key: 'cold', value: REDIS },
    {
      family: 'storage-clusters',
      key: 'second',
      value: { mode: 'standalone', addresses: ['127.0.0.1:6379'] },
    },
  ];
  const families = documents.map(({ family }) => family);
  const { changes } = await writer.plan({ documents });
  expect(changes.map(({ family }) => family)).toEqual(families.toReversed());
  await writer.apply({ changes });
  expect(await writer.history('buckets', 'cold')).toHaveLength(1);
  expect(RINGWATCH.isCopied('buckets')).toBe(true);
  const pruned = await writer.plan({ documents: [], prune: families, force: true });
  expect(pruned.changes.map(({ family }) => family)).toEqual(families);
});

test.each([
  { secretAccessKey: 'hunter2' },
  { endpoint: 'http://key:hunter2@127.0.0.1' },
  { endpoint: 'http://127.0.0.1/history' },
  { endpoint: 'http://127.0.0.1:99999' },
  { bucket: 's3://history' },
  { prefix: '../other' },
  { credentials: '../keys' },
  { kind: 'folder' },
])('a bucket with %j is refused by the name of the field, without quoting a secret', async (fields) => {
  const { writer } = await open();
  const message = new RegExp(`^(?!.*hunter2).*${Object.keys(fields).join()}`);
  await expect(writer.put('buckets', 'cold', { ...S3, ...fields } as typeof S3)).rejects.toThrow(message);
});
