// @module-tag redis
// @module-tag consul
import { execFileSync } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { startConsul, startRedis, type Missing, type Server } from '../../../../tools/services/index.mjs';
import { appMain } from '../system.ts';

/** Three times the documented time. */
const CHANGE_SEEN_MS = 3_000;

const folder = mkdtempSync(join(tmpdir(), 'ringwatch-real-'));
const now = Math.floor(Date.now() / 1_000);
let redis: Server;
let consul: Server;
let sync: ChildApp;
let broker: ChildApp;
let gateway: ChildApp;

function required(server: Server | Missing): Server {
  if (server.reason !== undefined) throw new Error(server.reason);
  return server;
}

const start = (app: string, ...flags: string[]): Promise<ChildApp> =>
  ChildApp.start({
    main: appMain(app),
    args: ['--http-port', '0', '--data-dir', join(folder, app), '--consul-url', consul.url, ...flags],
  });
const startSync = (): Promise<ChildApp> => start('config-sync', '--grpc-port', '0', '--redis-url', redis.url);
const startBroker = (): Promise<ChildApp> => start('broker', '--grpc-port', '0', '--redis-url', redis.url);
const startGateway = (): Promise<ChildApp> =>
  start('visualization-gateway', '--brokers', broker.grpc, '--config-redis-url', redis.url);

async function json(url: string, init?: RequestInit): Promise<Record<string, unknown>> {
  return (await (await fetch(url, init)).json()) as Record<string, unknown>;
}

function report(hostId: string, timestamp: number, load: number): Promise<Record<string, unknown>> {
  const body = JSON.stringify({ hostId, timestamp, metrics: { load1: load, 'disk{dev="sda"}': 1.25 } });
  return json(`${broker.http}/api/v1/reports`, {
    method: 'POST',
    body,
    headers: { 'content-type': 'application/json' },
  });
}

function configure(document: string, value: object): Promise<Response> {
  return fetch(`${sync.http}/api/v1/config/${document}`, {
    method: 'PUT',
    body: JSON.stringify(value),
    headers: { 'content-type': 'application/json' },
  });
}

const putSettings = (settings: object): Promise<Response> => configure('brokers/settings', settings);

/** Returns the text of a raw report in Redis. */
function storedText(hostId: string, timestamp: number): string {
  const key = `monitor:metrics:${hostId}:${timestamp}`;
  return execFileSync('redis-cli', ['-p', String(redis.port), 'HGET', key, 'data'], { encoding: 'utf8' });
}

const settingsOf = async (app: ChildApp): Promise<Record<string, unknown>> =>
  (await json(`${app.http}/api/v1/status`))['settings'] as Record<string, unknown>;

beforeAll(async () => {
  [redis, consul] = await Promise.all([
    startRedis({ folder: join(folder, 'redis'), durable: true }).then(required),
    startConsul({ folder: join(folder, 'consul') }).then(required),
  ]);
  [sync, broker] = await Promise.all([startSync(), startBroker()]);
  gateway = await startGateway();
});

afterAll(async () => {
  await stopAll();
  await Promise.all([redis?.stop(), consul?.stop()]);
});

describe('on real Redis and Consul', () => {
  test('REST returns the values that redis-cli HGETALL shows', async () => {
    expect(await report('web-1', now, 0.625)).toMatchObject({ accepted: 1 });
    const key = `monitor:metrics:web-1:${now}`;
    const cli = (): string =>
      execFileSync('redis-cli', ['-p', String(redis.port), 'HGETALL', key], { encoding: 'utf8' });
    await expect.poll(cli, { timeout: 5_000 }).toContain('codec');
    const fields = cli().trim().split('\n');
    expect(fields[fields.indexOf('codec') + 1]).toBe('json');
    const stored = JSON.parse(fields[fields.indexOf('data') + 1] as string) as { metrics: object };
    const answer = await json(`${gateway.http}/api/v1/metrics?host=web-1&at=${now}`);
    const [shown] = answer['reports'] as { timestamp: number; metrics: object }[];
    expect(shown).toMatchObject({ timestamp: now, metrics: stored.metrics });
  });

  test('a setting changed through config-sync reaches the running broker', async () => {
    expect((await putSettings({ rawRetentionMs: 120_000, limits: { metricsPerReportMax: 2 } })).status).toBe(
      200,
    );
    await expect
      .poll(async () => (await settingsOf(broker))['rawRetentionMs'], {
        timeout: CHANGE_SEEN_MS,
        interval: 50,
      })
      .toBe(120_000);
    const body = JSON.stringify({ hostId: 'web-1', timestamp: now + 1, metrics: { a: 1, b: 2, c: 3 } });
    const refused = await json(`${broker.http}/api/v1/reports`, {
      method: 'POST',
      body,
      headers: { 'content-type': 'application/json' },
    });
    expect(refused['reason']).toBe('too_many_metrics');
  });

  test('routes round values in responses and in Redis, and resent reports are duplicates', async () => {
    const route = { hosts: 'sensor-*', storageCluster: 'main', digits: 4 };
    expect((await configure('routes/sensors', route)).status).toBe(200);
    const digits = async (): Promise<unknown> =>
      (await json(`${broker.http}/api/v1/hosts/sensor-1/storage`))['digits'];
    await expect.poll(digits, { timeout: CHANGE_SEEN_MS, interval: 50 }).toBe(4);
    expect(await report('sensor-1', now, 0.123456789)).toMatchObject({ accepted: 1 });
    for (const load of [0.123456789, 0.1235])
      expect(await report('sensor-1', now, load)).toMatchObject({ accepted: 0, duplicates: 1 });
    const answer = await json(`${gateway.http}/api/v1/metrics?host=sensor-1&at=${now}`);
    expect(answer['reports']).toMatchObject([{ metrics: { load1: 0.1235 } }]);
    await expect.poll(() => storedText('sensor-1', now), { timeout: 5_000 }).toContain('"load1":0.1235}');
  });

  test('an invalid setting is rejected and changes nothing', async () => {
    const answer = await putSettings({ rawRetentionMs: 'long' });
    expect([answer.status, answer.headers.get('content-type')]).toEqual([
      400,
      expect.stringContaining('problem+json'),
    ]);
    expect((await settingsOf(broker))['rawRetentionMs']).toBe(120_000);
  });
});

describe.each([
  ['Redis', (): Server => redis],
  ['Consul', (): Server => consul],
])('with %s stopped', (name, server) => {
  beforeAll(async () => {
    await Promise.all([broker.stop(), gateway.stop()]);
    await server().stop();
    broker = await startBroker();
    gateway = await startGateway();
  });

  afterAll(async () => {
    const { port } = server();
    if (name === 'Redis')
      redis = required(await startRedis({ folder: join(folder, 'redis'), durable: true, port }));
    else consul = required(await startConsul({ folder: join(folder, 'consul'), port }));
  });

  test('a configured system starts with its settings', async () => {
    expect(await settingsOf(broker)).toMatchObject({ rawRetentionMs: 120_000 });
  });

  test('it accepts reports and serves queries', async () => {
    const at = now + (name === 'Redis' ? 10 : 20);
    expect(await report('web-2', at, 1.5)).toMatchObject({ accepted: 1 });
    const answer = await json(`${gateway.http}/api/v1/metrics?host=web-2&at=${at}`);
    expect(answer['reports']).toMatchObject([{ metrics: { load1: 1.5 } }]);
  });

  test('it reports that it is degraded', async () => {
    await expect
      .poll(async () => (await json(`${broker.http}/readyz`))['status'], { timeout: 10_000 })
      .toBe('degraded');
  });
});

test('reports that Redis missed during an outage are written when it returns', async () => {
  await expect
    .poll(
      () =>
        execFileSync('redis-cli', ['-p', String(redis.port), 'EXISTS', `monitor:metrics:web-2:${now + 10}`], {
          encoding: 'utf8',
        }).trim(),
      { timeout: 15_000 },
    )
    .toBe('1');
});
