import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { credentials, type Metadata, type ServiceError } from '@grpc/grpc-js';
import { ConfigReader, FAMILIES } from '@ringwatch/config-store';
import { ConsulKv } from '@ringwatch/consul-client';
import { ConfigServiceClient, type Document } from '@ringwatch/contracts';
import { createLogger, Lifecycle, Metrics, Readiness } from '@ringwatch/service';
import type { RunningApp } from '@ringwatch/service/nest';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { BLOCKING_MAX } from './blocking-queries.ts';
import { configSyncConfig } from './config.ts';
import { startConfigSync } from './start-config-sync.ts';

const VISIBLE_MS = 1_000;

let folder: string;
let app: RunningApp;
let lifecycle: Lifecycle;
let exitCode: number | undefined;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'ringwatch-config-sync-'));
  const logger = createLogger({ name: 'spec', level: 'silent' });
  const readiness = new Readiness();
  lifecycle = new Lifecycle({ logger, readiness, exit: (code) => (exitCode = code) });
  const config = configSyncConfig.parse({
    httpPort: 0,
    grpcPort: 0,
    storageDiscovery: false,
    dataDir: folder,
  });
  const metrics = new Metrics('config-sync');
  app = await startConfigSync({ name: 'config-sync', config, logger, metrics, readiness, lifecycle });
});
afterAll(async () => {
  await lifecycle.shutdown('the test is over');
  await rm(folder, { recursive: true });
  expect(exitCode).toBe(0);
});
beforeEach(async () => {
  await fetch(`${app.http}/v1/kv/ringwatch/config/feature-flags/?recurse`, { method: 'DELETE' });
});

const documents = '/api/v1/config/feature-flags';
async function send(method: string, path: string, body?: unknown, headers: Record<string, string> = {}) {
  const json = body === undefined ? {} : { body: JSON.stringify(body) };
  const type: Record<string, string> = body === undefined ? {} : { 'content-type': 'application/json' };
  const answer = await fetch(`${app.http}${path}`, { method, headers: { ...type, ...headers }, ...json });
  const value = (await answer.json()) as Record<string, unknown>;
  return {
    status: answer.status,
    etag: answer.headers.get('etag') ?? '',
    type: answer.headers.get('content-type'),
    value,
  };
}

// It runs first: once documents exist, `beforeEach` empties their family, and the reader then holds it.
test('readyz names the source of truth', async () => {
  expect((await send('GET', '/readyz')).value).toEqual({
    status: 'ready',
    checks: { embedded: { state: 'ok' } },
  });
});

describe('documents over HTTP', () => {
  test('put returns the value, version and copy state; get and list return the document', async () => {
    const put = await send('PUT', `${documents}/a`, { enabled: true });
    expect(put).toMatchObject({
      status: 200,
      value: { value: { enabled: true }, changed: true, copy: 'there is no fast copy' },
    });
    const get = await send('GET', `${documents}/a`);
    expect(get.etag).toBe(put.etag);
    expect(get.value).toMatchObject({
      value: { enabled: true },
      version: put.value['version'],
      source: 'embedded',
      ageMs: 0,
    });
    expect(`"${String(put.value['version'])}"`).toBe(put.etag);
    expect((await send('GET', documents)).value).toEqual({ documents: [get.value], unreadable: [] });
  });

  test('equal content changes nothing', async () => {
    const first = await send('PUT', `${documents}/a`, { enabled: true, percentage: 5 });
    const again = await send('PUT', `${documents}/a`, { percentage: 5, enabled: true });
    expect(again).toMatchObject({ etag: first.etag, value: { changed: false } });
  });

  test('If-Match writes over the version that was read, once', async () => {
    const { etag } = await send('PUT', `${documents}/a`, { enabled: true });
    const condition = { 'if-match': etag };
    expect((await send('PUT', `${documents}/a`, { enabled: false }, condition)).status).toBe(200);
    const late = await send('PUT', `${documents}/a`, { enabled: true }, condition);
    expect(late.value).toMatchObject({ code: 'failed_precondition', reason: 'version_mismatch' });
    expect((await send('DELETE', `${documents}/a`, undefined, condition)).value).toMatchObject({
      reason: 'version_mismatch',
    });
  });

  test('If-None-Match: * writes only if the document does not exist', async () => {
    const condition = { 'if-none-match': '*' };
    expect((await send('PUT', `${documents}/a`, { enabled: true }, condition)).status).toBe(200);
    expect((await send('PUT', `${documents}/a`, { enabled: false }, condition)).value['reason']).toBe(
      'version_mismatch',
    );
  });

  test('a deleted document is gone, and can be recreated', async () => {
    await send('PUT', `${documents}/a`, { enabled: true });
    expect((await send('DELETE', `${documents}/a`)).value).toMatchObject({ deleted: true, changed: true });
    expect((await send('GET', `${documents}/a`)).status).toBe(404);
    expect((await send('DELETE', `${documents}/a`)).status).toBe(404);
    expect((await send('PUT', `${documents}/a`, { enabled: true })).value['changed']).toBe(true);
  });

  test.each([
    ['PUT', `${documents}/a`, { enabled: 1 }, {}, 400, 'document_invalid'],
    ['PUT', `${documents}/a`, { enabled: true, more: 1 }, {}, 400, 'document_invalid'],
    ['PUT', `${documents}/a%20b`, { enabled: true }, {}, 400, 'document_key_invalid'],
    ['PUT', '/api/v1/config/nonsense/a', {}, {}, 404, 'family_unknown'],
    ['GET', '/api/v1/config/nonsense', undefined, {}, 404, 'family_unknown'],
    ['GET', `${documents}/none`, undefined, {}, 404, 'document_missing'],
    ['PUT', `${documents}/a`, { enabled: true }, { 'if-match': '1-1' }, 400, 'condition_malformed'],
    ['PUT', `${documents}/a`, { enabled: true }, { 'if-match': 'W/"1-1"' }, 400, 'condition_malformed'],
    ['PUT', `${documents}/a`, { enabled: true }, { 'if-none-match': '"1-1"' }, 400, 'condition_malformed'],
    [
      'PUT',
      `${documents}/a`,
      { enabled: true },
      { 'if-match': '"1-1"', 'if-none-match': '*' },
      400,
      'condition_malformed',
    ],
  ])('%s %s with %j and %j is %i %s', async (method, path, body, headers, status, reason) => {
    const answer = await send(method, path, body, headers);
    expect(answer).toMatchObject({
      status,
      type: expect.stringContaining('application/problem+json'),
      value: { status, reason },
    });
  });

  test.each(['{"enabled":', '{"__proto__":{"enabled":true}}', ''])('the body %j is refused', async (body) => {
    const headers = { 'content-type': 'application/json' };
    expect((await fetch(`${app.http}${documents}/a`, { method: 'PUT', headers, body })).status).toBe(400);
  });
});

describe('documents over gRPC', () => {
  const call = <T>(
    run: (client: ConfigServiceClient, answer: (error: ServiceError | null, reply: T) => void) => void,
  ) => {
    const client = new ConfigServiceClient(app.grpc ?? '', credentials.createInsecure());
    onTestFinished(() => client.close());
    return new Promise<T>((resolve, reject) => {
      run(client, (error, reply) => (error === null ? resolve(reply) : reject(error)));
    });
  };
  const put = (valueJson: string, ifVersion?: { epoch: number; index: number }) =>
    call<Document>((client, answer) =>
      client.putDocument({ family: 'feature-flags', key: 'a', valueJson, ifVersion }, answer),
    );
  const reasonOf = (error: { readonly metadata: Metadata }): unknown =>
    error.metadata.get('ringwatch-reason')[0];

  test('put, get, list and delete carry the same document', async () => {
    const written = await put('{ "enabled": true }');
    expect(written).toMatchObject({ valueJson: '{"enabled":true}', deleted: false, changed: true });
    const key = { family: 'feature-flags', key: 'a' };
    const read = await call<Document>((client, answer) => client.getDocument(key, answer));
    expect(read).toEqual({ ...written, changed: false, copy: '' });
    const list = await call<{ documents: readonly Document[] }>((client, answer) =>
      client.listDocuments(key, answer),
    );
    expect(list.documents).toEqual([read]);
    const condition = { ...key, ifVersion: written.version };
    const gone = await call<Document>((client, answer) => client.deleteDocument(condition, answer));
    expect(gone).toMatchObject({ deleted: true, valueJson: '' });
  });

  test('a condition is checked, {0, 0} meaning that there is none', async () => {
    const { version } = await put('{"enabled":true}', { epoch: 0, index: 0 });
    const refused = await put('{"enabled":false}', { epoch: 0, index: 0 }).catch(
      (error: ServiceError) => error,
    );
    expect(reasonOf(refused as ServiceError)).toBe('version_mismatch');
    expect((await put('{"enabled":false}', version)).changed).toBe(true);
  });

  test.each([
    ['not json', 'malformed_json'],
    ['', 'malformed_json'],
    ['{"enabled":1}', 'document_invalid'],
    ['{"__proto__":1}', 'document_not_json'],
  ])('the value %j is refused as %s', async (valueJson, reason) => {
    const refused = await put(valueJson).catch((error: ServiceError) => error);
    expect(reasonOf(refused as ServiceError)).toBe(reason);
  });
});

describe('the embedded store at /v1/kv', () => {
  test('serves a reader through the Consul client, which sees a change within a second', async () => {
    const kv = new ConsulKv({ url: app.http });
    const reader = new ConfigReader({ kv });
    await reader.start();
    onTestFinished(async () => {
      await reader.close();
      kv.close();
    });
    await send('PUT', '/api/v1/config/brokers/settings', { intervalMs: 777 });
    await vi.waitFor(
      () => expect(reader.get('brokers', 'settings').value).toEqual({ intervalMs: 777 }),
      VISIBLE_MS,
    );
  });

  test('keeps responding with 520 blocking queries, and rejects the excess', async () => {
    const { value } = await send('PUT', `${documents}/a`, { enabled: true });
    const index = String(value['version']).split('-')[1];
    const end = new AbortController();
    const refused: (number | string)[] = [];
    const path = `/v1/kv/ringwatch/?recurse&index=${index}&wait=60s`;
    const waiting = Array.from({ length: 520 }, () =>
      fetch(`${app.http}${path}`, { signal: end.signal }).then(
        ({ status }) => refused.push(status),
        () => refused.push('closed'), // Beyond the connections of the listener.
      ),
    );
    await vi.waitFor(() => expect(refused.length).toBeGreaterThanOrEqual(520 - BLOCKING_MAX), 40_000);
    expect(refused).toContain(429);
    expect(refused.every((answer) => answer === 429 || answer === 'closed')).toBe(true);
    const within = { signal: AbortSignal.timeout(VISIBLE_MS) };
    expect((await fetch(`${app.http}/livez`, within)).status).toBe(200);
    expect((await fetch(`${app.http}${documents}/a`, within)).status).toBe(200);
    end.abort();
    await Promise.allSettled(waiting);
  });

  test('accepts transactions as Consul does', async () => {
    const steps = [{ KV: { Verb: 'set', Key: 'txn/a', Value: 'eA==' } }];
    const answer = await fetch(`${app.http}/v1/txn`, { method: 'PUT', body: JSON.stringify(steps) });
    expect(answer.status).toBe(200);
    expect(await (await fetch(`${app.http}/v1/kv/txn/a?raw`)).text()).toBe('x');
    await fetch(`${app.http}/v1/kv/txn/a`, { method: 'DELETE' });
  });

  test.each([
    'application/json',
    'text/plain',
    'application/octet-stream',
    'application/x-www-form-urlencoded',
  ])('keeps bytes as they are under the content type %s', async (type) => {
    const body = Buffer.from([0x7b, 0xff, 0x00, 0x80]);
    await fetch(`${app.http}/v1/kv/a/b%2Fc`, { method: 'PUT', body, headers: { 'content-type': type } });
    const read = await fetch(`${app.http}/v1/kv/a/b/c?raw`);
    expect(Buffer.from(await read.arrayBuffer())).toEqual(body);
  });
});

describe('a document corrupted by a manual edit in the source of truth', () => {
  test('is reported in the response, readyz and the status; the last good value stays', async () => {
    await send('PUT', `${documents}/a`, { enabled: true });
    const good = await send('GET', `${documents}/a`);
    await fetch(`${app.http}/v1/kv/ringwatch/config/feature-flags/a`, { method: 'PUT', body: '{"enabled":' });
    const unreadable = expect.stringContaining('ringwatch/config/feature-flags/a is unreadable');
    await vi.waitFor(async () => {
      const check = { state: 'degraded', detail: unreadable };
      expect((await send('GET', '/readyz')).value).toEqual({
        status: 'degraded',
        checks: { embedded: check },
      });
    }, VISIBLE_MS);
    const { ageMs: _, ...lastGood } = good.value;
    expect(await send('GET', `${documents}/a`)).toMatchObject({
      status: 200,
      value: { ...lastGood, unreadable },
    });
    expect((await send('GET', documents)).value['unreadable']).toEqual([unreadable]);
    expect((await send('GET', '/api/v1/status')).value).toMatchObject({
      authority: { store: 'embedded', fault: null, unreadable: [unreadable] },
      copy: null,
    });
    await send('PUT', `${documents}/a`, { enabled: false });
    await vi.waitFor(async () => {
      expect((await send('GET', '/readyz')).value['status']).toBe('ready');
    }, VISIBLE_MS);
  });

  test('is a fault that names it if no good version is known', async () => {
    await send('PUT', `${documents}/a`, { enabled: true });
    await fetch(`${app.http}/v1/kv/ringwatch/config/feature-flags/never`, { method: 'PUT', body: 'x' });
    expect(await send('GET', `${documents}/never`)).toMatchObject({
      status: 409,
      value: { code: 'failed_precondition', reason: 'document_unreadable' },
    });
  });
});

test('a hold is named in readyz and ends when an operator releases it', async () => {
  for (const key of ['a', 'b', 'c', 'd']) await send('PUT', `${documents}/${key}`, { enabled: true });
  await vi.waitFor(async () => {
    const { documents: known } = (await send('GET', documents)).value;
    expect(known).toHaveLength(4);
    expect((await send('GET', '/readyz')).value['status']).toBe('ready');
  }, VISIBLE_MS);
  for (const key of ['a', 'b'])
    await fetch(`${app.http}/v1/kv/ringwatch/config/feature-flags/${key}`, { method: 'DELETE' });
  await vi.waitFor(async () => {
    const detail = 'held until released: feature-flags';
    expect((await send('GET', '/readyz')).value['checks']).toEqual({
      embedded: { state: 'degraded', detail },
    });
  }, VISIBLE_MS);
  expect((await send('POST', `${documents}/release`)).value).toEqual({
    family: 'feature-flags',
    deleted: ['a', 'b'],
  });
  await vi.waitFor(async () => {
    expect((await send('GET', '/readyz')).value['status']).toBe('ready');
  }, VISIBLE_MS);
  expect((await send('POST', '/api/v1/config/nonsense/release')).status).toBe(404);
});

interface Variant {
  readonly properties: object;
}

test('the API is described in OpenAPI, with the schema and an example of each family', async () => {
  const { value } = await send('GET', '/api/v1/openapi.json');
  expect(value['openapi']).toBe('3.1.0');
  const paths = value['paths'] as Record<string, Record<string, never>>;
  for (const family of FAMILIES) {
    expect(Object.keys(paths[`/api/v1/config/${family}`] ?? {})).toEqual(['get']);
    expect(Object.keys(paths[`/api/v1/config/${family}/{key}`] ?? {})).toEqual(['get', 'put', 'delete']);
    const put = paths[`/api/v1/config/${family}/{key}`]?.['put'] as unknown as {
      requestBody: {
        content: Record<string, { schema: Variant & { examples: unknown[]; oneOf?: Variant[] } }>;
      };
    };
    const schema = put.requestBody.content['application/json']?.schema;
    for (const variant of schema?.oneOf ?? [schema])
      expect(Object.keys(variant?.properties ?? {}).length).toBeGreaterThan(1);
    const key = { brokers: 'settings', access: 'rules' }[family as string] ?? 'example';
    const written = await send('PUT', `/api/v1/config/${family}/${key}`, schema?.examples[0]);
    expect(written.value).toMatchObject({ family, value: schema?.examples[0] });
  }
  expect(Object.keys(paths)).toContain('/api/v1/status');
});

test('the mode is dual, and redis-first needs a Redis copy and a valid body', async () => {
  const put = async (body: unknown) => (await send('PUT', '/api/v1/mode', body)).value;
  expect((await send('GET', '/api/v1/mode')).value).toEqual({ mode: 'dual' });
  expect((await send('GET', '/api/v1/status')).value).toMatchObject({
    mode: 'dual',
    mismatches: 0,
    lagMs: 0,
  });
  expect(await put({ mode: 'dual' })).toEqual({ mode: 'dual' });
  expect(await put({ mode: 'redis-first', force: true })).toMatchObject({ reason: 'copy_missing' });
  for (const body of [
    undefined,
    { mode: 'redis' },
    { mode: 'dual', force: 'yes' },
    { mode: 'dual', forse: true },
  ])
    expect(await put(body)).toMatchObject({ status: 400, reason: 'mode_invalid' });
});

test('a second process on the same folder is refused', async () => {
  const logger = createLogger({ name: 'spec', level: 'silent' });
  const readiness = new Readiness();
  const config = configSyncConfig.parse({
    httpPort: 0,
    grpcPort: 0,
    storageDiscovery: false,
    dataDir: folder,
  });
  const second = { logger, readiness, config, name: 'second', metrics: new Metrics('second') };
  const start = startConfigSync({
    ...second,
    lifecycle: new Lifecycle({ logger, readiness, exit: () => undefined }),
  });
  await expect(start).rejects.toMatchObject({ code: 'failed_precondition', reason: 'store_locked' });
});
