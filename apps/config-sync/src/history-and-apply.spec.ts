import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { credentials } from '@grpc/grpc-js';
import { ConfigServiceClient } from '@ringwatch/contracts';
import { createLogger, Lifecycle, Metrics, Readiness } from '@ringwatch/service';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { configSyncConfig } from './config.ts';
import { applyAnswer, historyAnswer, planAnswer } from './rest-schemas.ts';
import { startConfigSync } from './start-config-sync.ts';

const logger = createLogger({ name: 'spec', level: 'silent' });
const readiness = new Readiness();
const lifecycle = new Lifecycle({ logger, readiness, exit: () => undefined });
const storage = { family: 'query-storages', key: 's', value: { type: 'influxdb', address: 'db:8086' } };
let [dataDir, origin, grpc] = ['', '', ''];

beforeAll(async () => {
  dataDir = await mkdtemp(join(tmpdir(), 'ringwatch-history-'));
  const config = configSyncConfig.parse({ storageDiscovery: false, httpPort: 0, grpcPort: 0, dataDir });
  const service = { name: 'config-sync', config, logger, readiness, lifecycle };
  ({ http: origin, grpc = '' } = await startConfigSync({ ...service, metrics: new Metrics('config-sync') }));
});
afterAll(async () => {
  await lifecycle.shutdown('the test is over');
  await rm(dataDir, { recursive: true });
});

async function send(line: string, value?: unknown, headers: object = {}): Promise<unknown> {
  const [method = '', path = ''] = line.split(' ');
  const content = {
    body: JSON.stringify(value),
    headers: { 'content-type': 'application/json', ...headers },
  };
  return (await fetch(`${origin}/api/v1/${path}`, { method, ...(value !== undefined && content) })).json();
}

test('a document is rolled back to a version of its history', async () => {
  const path = 'config/feature-flags/a.b';
  await send(`PUT ${path}?reason=first+try`, { enabled: true });
  await send(`DELETE ${path}?reason=obsolete`);
  const { versions } = historyAnswer.parse(await send(`GET ${path}/history`));
  expect(versions).toMatchObject([
    { deleted: true, reason: 'obsolete' },
    { value: { enabled: true }, reason: 'first try' },
  ]);
  const request = { version: versions[1]?.version, reason: 'needed' };
  expect(await send(`POST ${path}/rollback`, request, { 'if-match': '"1-1"' })).toMatchObject({
    status: 412,
  });
  expect(await send(`POST ${path}/rollback?dryRun=true`, request)).toMatchObject({ version: '0-0' });
  expect(await send(`POST ${path}/rollback`, request)).toMatchObject({ changed: true });
  expect(await send(`GET ${path}`)).toMatchObject({ value: { enabled: true } });
});

test('the changes of a plan are applied once', async () => {
  const route = { family: 'query-routes', key: 'system.cpu', value: { storageID: 's', db: 'system' } };
  const { changes } = planAnswer.parse(await send('POST plan', { documents: [route, storage] }));
  const { applied } = applyAnswer.parse(await send('POST apply', { changes }));
  expect(await send('GET config/query-routes')).toMatchObject({ documents: [{ ...route, ...applied[1] }] });
  expect(await send('POST apply', { changes })).toMatchObject({ status: 412 });
  expect(await send('DELETE config/query-storages/s')).toMatchObject({
    status: 409,
    reason: 'query_storage_in_use',
  });
});

test('a plan accepts 10,000 routes, while other requests keep their size limit', async () => {
  const value = { storageID: 's', db: 'system', measurement: 'm'.repeat(100), tagsKey: ['a', 'b'] };
  const routes = Array.from({ length: 9_999 }, (_, at) => ({ family: 'query-routes', key: `t${at}`, value }));
  const documents = [storage, ...routes, { family: 'query-routes', key: 'system.cpu', value }];
  const { errors, changes } = planAnswer.parse(await send('POST plan', { documents }));
  expect(errors).toEqual([]);
  expect(changes.filter(({ family }) => family === 'query-routes')).toHaveLength(10_000);
  expect(await send('PUT config/feature-flags/large', { documents })).toMatchObject({ status: 413 });
});

test('gRPC writes and lists a query family, and records the reason', async () => {
  const client = new ConfigServiceClient(grpc, credentials.createInsecure());
  onTestFinished(() => client.close());
  const { family, value } = storage;
  const request = { family, key: 'g', valueJson: JSON.stringify(value), ifVersion: undefined, reason: 'new' };
  expect(await new Promise((resolve) => client.putDocument(request, resolve))).toBeNull();
  const listing = new Promise((resolve) =>
    client.listDocuments({ family }, (_error, reply) => resolve(reply)),
  );
  expect(await listing).toMatchObject({
    documents: expect.arrayContaining([expect.objectContaining({ key: 'g' })]),
  });
  expect(await send(`GET config/${family}/g/history`)).toMatchObject({
    versions: [{ value, reason: 'new' }],
  });
});

const change = { family: 'feature-flags', key: 'c', version: '0-0' };
test.each([
  ['POST plan', [], 'request_invalid'],
  ['POST plan', { documents: [], prune: true }, 'request_invalid'],
  ['POST apply', { changes: [{ ...change, vaule: {} }] }, 'request_invalid'],
  ['POST apply', { changes: [{ ...change, action: 'update' }] }, 'request_invalid'],
  ['POST apply', { changes: [{ ...change, value: null }] }, 'changes_invalid'],
  ['POST apply', { changes: [], reason: 'x'.repeat(1_001) }, 'reason_invalid'],
  ['POST apply?dryRun=true', { changes: [] }, 'unknown_parameter'],
  ['PUT config/feature-flags/c?reason=a&reason=b', { enabled: true }, 'parameter_invalid'],
  ['POST config/feature-flags/c/rollback', { version: 'latest' }, 'request_invalid'],
  ['GET config/feature-flags/c/history', undefined, 'document_missing'],
])('%s refuses bad input %#', async (line, body, reason) => {
  expect(await send(line, body)).toMatchObject({ reason });
});
