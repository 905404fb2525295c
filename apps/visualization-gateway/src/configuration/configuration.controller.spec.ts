import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Fault } from '@ringwatch/kernel';
import { DroppingProxy } from '@ringwatch/kernel/fake';
import { Clients, type Access } from '@ringwatch/service';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { ConfigSyncApi } from './config-sync-api.ts';
import { ConfigurationController } from './configuration.controller.ts';

const folder = mkdtempSync(join(tmpdir(), 'ringwatch-configuration-'));
const configSyncTokenFile = join(folder, 'token');
const { signal } = new AbortController();
const IDS = ['access/rules', 'routes/web', 'query-routes/t1'];
const SESSION: IncomingHttpHeaders = { cookie: 'session' };
const RESPONSES: Readonly<Record<string, object>> = {
  '/api/v1/status': {
    authority: { store: 'consul', fault: null, unreadable: ['access/rules is unreadable'] },
    copy: null,
    drift: IDS.map((id) => ({ id, what: 'changed', atMs: 1 })),
  },
  '/api/v1/consumers': {
    consumers: [
      {
        role: 'broker',
        name: 'b1',
        state: 'rejecting',
        lastSeenMs: 1,
        behind: IDS,
        rejected: IDS.map((id) => ({ id, detail: 'invalid' })),
      },
    ],
  },
  '/api/v1/config/query-routes': {
    documents: Array.from({ length: 10_000 }, (_, i) => ({
      key: `t${i}`,
      version: '1-1',
      value: { db: `D${i}` },
    })),
    unreadable: [],
  },
};
let seen: (string | undefined)[];
let configSyncUrl: string;
const server = createServer(({ url = '', headers: { authorization } }, response) => {
  seen.push(authorization);
  response.writeHead(authorization === undefined ? 401 : 200).end(JSON.stringify(RESPONSES[url] ?? {}));
});

function controllerFor(families: string[], config: object = {}, found = ''): ConfigurationController {
  const access = {
    identify: () => ({ configures: new Set(families) }),
    refusal: (_: unknown, need: string) =>
      families.some((one) => one === '*' || need === `configure:${one}:read`)
        ? undefined
        : new Fault('permission_denied', need),
  };
  const flags = { configSyncUrl, configSyncTokenFile, access: 'rules.json', ...config };
  const api = new ConfigSyncApi(flags, { find: async () => [{ url: found, grpc: '' }] });
  return new ConfigurationController(api, new Clients(access as unknown as Access));
}

beforeAll(async () => {
  writeFileSync(configSyncTokenFile, 'own\n');
  await once(server.listen(0, '127.0.0.1'), 'listening');
  configSyncUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});

beforeEach(() => void (seen = []));

afterAll(async () => {
  server.closeAllConnections();
  await once(server.close(), 'close');
  rmSync(folder, { recursive: true });
});

test('a caller sees only its own families, and nobody sees access', async () => {
  expect(JSON.stringify(await controllerFor(['*']).overview(SESSION, signal))).not.toContain('access');
  expect(await controllerFor(['routes']).overview(SESSION, signal)).toMatchObject({
    families: ['routes'],
    drift: [{ id: 'routes/web' }],
    consumers: [{ behind: ['routes/web'], rejected: [{ id: 'routes/web' }] }],
  });
});

test.each([
  ['access', 'rules', 'not_found'],
  ['routes/../access', 'rules', 'not_found'],
  ['routes', '../access/rules', 'invalid_argument'],
  ['routes', '..', 'invalid_argument'],
  ['query-routes', 't1', 'permission_denied'],
])('the history of %s/%s is refused without a request to config-sync', async (family, key, code) => {
  const read = async () => controllerFor(['routes', 'access']).history(family, key, SESSION, signal);
  await expect(read()).rejects.toMatchObject({ code });
  expect(seen).toEqual([]);
});

test("a caller's token is passed on, and only a session uses the gateway's token", async () => {
  await controllerFor(['*']).documents('query-routes', {}, { authorization: 'Bearer theirs' }, signal);
  await controllerFor(['*']).documents('query-routes', {}, SESSION, signal);
  const anonymous = controllerFor(['*'], { access: undefined }).documents('query-routes', {}, {}, signal);
  await expect(anonymous).rejects.toMatchObject({
    code: 'failed_precondition',
    reason: 'config_sync_refused',
  });
  expect(seen).toEqual(['Bearer theirs', 'Bearer own', undefined]);
});

test('a gateway with a certificate sends no token to a discovered plaintext address', async () => {
  const controller = controllerFor(['*'], { configSyncUrl: undefined, certificates: 'certs' }, configSyncUrl);
  await expect(controller.overview(SESSION, signal)).rejects.toMatchObject({ reason: 'config_sync_unknown' });
  expect(seen).toEqual([]);
});

test('10,000 documents are searched by key and value, and paged', async () => {
  const read = (query: object) => controllerFor(['*']).documents('query-routes', query, SESSION, signal);
  const last = await read({ page: '999' });
  expect(last).toMatchObject({ total: 10_000, page: 400, pages: 400 });
  expect(last.documents).toHaveLength(25);
  expect(await read({ find: 'T9999' })).toMatchObject({ matching: 1, documents: [{ key: 't9999' }] });
  expect(await read({ find: 'd999' })).toMatchObject({ matching: 11, pages: 1 });
  expect(await read({ find: 'nothing' })).toMatchObject({ matching: 0, page: 1, documents: [] });
});

test('no request reuses a connection, which a firewall may have forgotten', async () => {
  const proxy = await DroppingProxy.open((server.address() as AddressInfo).port);
  onTestFinished(() => proxy.close());
  const api = new ConfigSyncApi({ configSyncUrl: `http://${proxy.address}` }, { find: async () => [] });
  for (let request = 0; request < 3; request++) {
    await api.get('status', z.object({}), { headers: { authorization: 'Bearer a' }, signal });
    proxy.dropExisting();
  }
  expect(seen).toHaveLength(3);
});
