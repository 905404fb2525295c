/** A token for `web-*` takes all that it can get of each shared resource. The administrator is unaffected. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { RIGHTS } from '@ringwatch/access';
import { ChildApp } from '@ringwatch/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { encodeWriteRequest } from '../prometheus/remote-write.ts';
import { ringwatch } from '../query/guarded-system.ts';
import { appMain } from '../system.ts';
import { WatchedBroker } from './watched-broker.ts';

const WAIT = { timeout: 150_000, interval: 500 };
const TEST = { timeout: 300_000 };
const ROLES = { ops: RIGHTS, web: ['read:web-*', 'report:web-*', 'configure:silences'] };
const COSTLY = '(.?){1000}'.repeat(20);
type Client = keyof typeof ROLES;

const system = new WatchedBroker();
const authorizations = { ops: '', web: '' };
let configSync: ChildApp;
let gateway: ChildApp;
let secondGateway: ChildApp;

beforeAll(async () => {
  const file = join(system.folder, 'access.json');
  writeFileSync(file, JSON.stringify({ version: 1, roles: ROLES, tokens: {} }));
  for (const name of ['ops', 'web'] as const) {
    const { stdout } = await ringwatch('access', 'token', name, '--role', name, '--file', file);
    authorizations[name] = `Bearer ${stdout.trim()}`;
  }
  configSync = await system.startApp('config-sync', '--grpc-port=0');
  await system.start(`--access=${file}`);
  const flags = [`--access=${file}`, `--brokers=${system.broker.grpc}`];
  gateway = await system.startApp('visualization-gateway', ...flags);
  const args = ['--http-port=0', `--data-dir=${join(system.folder, 'second')}`, ...flags];
  secondGateway = await ChildApp.start({ main: appMain('visualization-gateway'), args });
  system.onClose(() => secondGateway.kill());
}, TEST.timeout);

afterAll(() => system.close());

async function call(client: Client, url: string, body?: object, method = 'POST') {
  const headers = { authorization: authorizations[client], 'content-type': 'application/json' };
  const condition = method === 'PUT' && { 'if-none-match': '*' };
  const response = await fetch(url, {
    headers: { ...headers, ...condition },
    ...(body && { method, body: JSON.stringify(body) }),
  });
  return { status: response.status, text: await response.text() };
}

async function write(client: Client, all: readonly Record<string, string>[], value = 0) {
  const series = all.map((labels) => ({ labels, timesMs: [Date.now()], values: [value] }));
  const headers = {
    authorization: authorizations[client],
    'content-type': 'application/x-protobuf',
    'content-encoding': 'snappy',
  };
  const body = new Uint8Array(encodeWriteRequest(series));
  expect((await fetch(`${system.broker.http}/api/v1/write`, { method: 'POST', headers, body })).status).toBe(
    204,
  );
}

/** Resolves with the type or the error reason of the first frame that follows `welcome`. */
async function subscribe(client: Client, { http }: ChildApp): Promise<string> {
  const socket = new WebSocket(`${http}/live`, { headers: { authorization: authorizations[client] } });
  system.onClose(() => socket.terminate());
  await once(socket, 'message');
  socket.send(JSON.stringify({ v: 1, type: 'subscribe', id: 's', samples: true, metrics: { names: ['m'] } }));
  return new Promise((resolve) => {
    socket.on('message', (data: Buffer) => {
      const { id, type, reason, missing } = JSON.parse(data.toString());
      if (id === 's' && !(missing?.length > 0)) resolve(reason ?? type);
    });
  });
}

test('built-in rules fire for other hosts, and ignore forged series', TEST, async () => {
  const invalid = { __name__: 'agent_scrape_config_valid', job: 'node' };
  const flood = Array.from({ length: 2_400 }, (_, i) => ({
    ...invalid,
    instance: 'web-1',
    n: `${i}`.padEnd(i < 560 ? 30_000 : 0, 'x'),
  }));
  for (let from = 0; from < flood.length; from += 40) await write('web', flood.slice(from, from + 40));
  const reports = `${system.broker.http}/api/v1/reports`;
  const metrics = { 'up{severity="a"}': 0, 'up{severity="b"}': 0 };
  expect((await call('web', reports, { hostId: 'web-2', metrics })).text).toContain('"accepted":1');
  await call('ops', reports, { hostId: 'db-1', intervalMs: 1_000, metrics: { load1: 1 } });
  await write('ops', [{ ...invalid, instance: 'db-2' }]);
  const forged: Record<string, string>[] = [
    { __name__: 'ringwatch_broker_down', job: 'ringwatch-system', broker: 'forged' },
    { __name__: 'ALERTS', alertname: 'HostOffline', alertstate: 'firing', job: 'node', instance: 'forged' },
  ];
  await write('ops', forged, 1);
  system.repeat(() => write('ops', forged, 1));

  await expect.poll(listAlerts, WAIT).toContain('firing Host db-1 is offline');
  expect(await listAlerts()).toContain('firing The agent on db-2 cannot reload');
  expect(await listAlerts()).not.toContain('forged');
  await expect.poll(listAlerts, WAIT).toContain('rule RingwatchScrapeConfigInvalid exceed the limit');
});

async function listAlerts(): Promise<string> {
  const { text } = await call('ops', `${gateway.http}/prometheus/api/v1/alerts`);
  const alerts: { state: string; annotations: { summary: string } }[] = JSON.parse(text).data.alerts;
  return [...new Set(alerts.map(({ state, annotations }) => `${state} ${annotations.summary}`))].join('\n');
}

test('silences have a reserve', TEST, async () => {
  const add = (client: Client) =>
    call(client, `${gateway.http}/api/v1/silences`, { matchers: 'a=b', end: 'now+1h', comment: 'repair' });
  for (let i = 0; i < 1_000; i++) expect((await add('web')).status).toBe(201);
  expect((await add('web')).text).toContain('too_many_silences');
  expect((await add('ops')).status).toBe(201);
});

test('subscriptions have a reserve when one client fills two gateways and their broker', TEST, async () => {
  for (const filled of [gateway, secondGateway])
    for (let i = 0; i < 64; i++) expect(await subscribe('web', filled)).toBe('samples');
  expect(await subscribe('web', gateway)).toBe('too_many_sample_subscriptions');
  expect(await subscribe('ops', gateway)).toBe('samples');
});

test("the slow-query log names the gateway's client and each rule", TEST, async () => {
  await system.start('--slow-query-ms=1', '--query-series-max=10');
  const listLines = () =>
    system.broker.lines.filter((line) => line.includes('slow query')).map((line) => JSON.parse(line));
  const metric = 'agent_scrape_config_valid';
  for (const [kind, path] of [
    ['query', `prometheus/api/v1/query?query=${metric}[1h]`],
    ['series', `prometheus/api/v1/series?match[]=${metric}`],
    ['aggregate', `api/v1/aggregate?metric=${metric}&start=now-1h&end=now`],
  ]) {
    await expect
      .poll(async () => (await call('web', `${gateway.http}/${path}`)).text, WAIT)
      .toContain('--query-series-max');
    const line = { client: 'web', kind, query: expect.stringContaining(metric), outcome: 'query_limit' };
    await expect.poll(listLines).toContainEqual(expect.objectContaining(line));
  }
  await expect
    .poll(
      () =>
        listLines()
          .map(({ client }) => client)
          .join(),
      WAIT,
    )
    .toContain('rule Ringwatch');
});

function dashboardWith(pattern: string, count: number): object {
  const panel = {
    type: 'stat',
    x: 0,
    y: 0,
    w: 1,
    h: 1,
    style: { mappings: Array.from({ length: count / 2 }, () => ({ pattern })) },
  };
  return { title: 'Costly', rows: [{ panels: [panel, panel] }] };
}

test.each([
  ['dashboards', dashboardWith(COSTLY, 40)],
  ['dashboards', dashboardWith(COSTLY, 800)],
  ['dashboards', dashboardWith('(.?){1000}', 800)],
  ['alert-rules', { expression: `m{a=~"${COSTLY.repeat(30)}"}`, severity: 'info' }],
])('config-sync refuses costly %s (%#)', async (family, document) => {
  const response = await call('ops', `${configSync.http}/api/v1/config/${family}/costly`, document, 'PUT');
  expect(response).toEqual({ status: 400, text: expect.stringContaining('limit 50000') });
});

test('config-sync serves requests between the documents of a plan', TEST, async () => {
  const value = dashboardWith('(.?){1000}', 8);
  const documents = Array.from({ length: 100 }, (_, i) => ({ family: 'dashboards', key: `d${i}`, value }));
  const plan = call('ops', `${configSync.http}/api/v1/plan`, { documents });
  for (let i = 0; i < 15; i++) {
    const probe = call('ops', `${configSync.http}/livez`).then(() => 'probe');
    expect(await Promise.race([plan, probe])).toBe('probe');
  }
  expect((await plan).status).toBe(200);
});
