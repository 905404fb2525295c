/** The metrics that the server processes store in ringwatch itself. */
// @module-tag redis
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { BrokerQueries, IngestStream, reportOf } from '@ringwatch/broker-client';
import { unpackResponse } from '@ringwatch/metrics';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { startRedis, type Server } from '../../../../tools/services/index.mjs';
import { clientCredentials } from '../client-credentials.ts';
import { launch, stopLaunchers, type Launched } from '../launcher.ts';
import { ringwatch, startGuardedSystem, type GuardedSystem } from '../query/guarded-system.ts';
import { promql } from './instant-query.ts';

const INTERVAL_MS = 500;
const UP = 'up{job="ringwatch-system"}';
const WAIT = { timeout: 60_000, interval: 250 };

async function instancesOf(gateway: string, query: string): Promise<string[]> {
  return (await promql(gateway, query)).map(({ metric }) => metric['instance'] ?? '').sort();
}

function untilUp(gateway: string, hosts: readonly string[]): Promise<void> {
  return vi.waitFor(async () => expect(await instancesOf(gateway, `${UP} == 1`)).toEqual(hosts), WAIT);
}

beforeAll(() => void vi.stubEnv('RINGWATCH_SELF_REPORT_INTERVAL_MS', String(INTERVAL_MS)));

describe('under the launcher', () => {
  const HOSTS = ['broker/broker', 'config-sync/config-sync', 'gateway/visualization-gateway'].map(
    (name) => `ringwatch-system/${name}`,
  );
  const BROKER = HOSTS[0] as string;
  let redis: Server;
  let system: Launched;
  const request = (path: string): Promise<Response> => fetch(new URL(path, system.url));

  beforeAll(async () => {
    const started = await startRedis();
    if (started.reason !== undefined) throw new Error(started.reason);
    redis = started;
    system = await launch('--brokers', '1', '--demo', '0', '--redis', redis.url);
    await untilUp(system.url, HOSTS);
  });

  afterAll(async () => {
    await stopLaunchers();
    await redis.stop();
  });

  test('typed routes, Top-K and names do not show the processes', async () => {
    const [metric, end] = ['process_resident_memory_bytes', Math.ceil(Date.now() / 1_000)];
    expect(await instancesOf(system.url, metric)).toEqual(HOSTS);
    const range = `start=${end - 60}&end=${end}`;
    for (const path of [
      'hosts',
      'latest',
      `latest?at=${end}`,
      'metric-names',
      'labels',
      `metrics/stream?${range}`,
      `top?metric=${metric}`,
      `top?expr=${metric}`,
    ]) {
      const response = await request(`/api/v1/${path}`);
      // The agent's own series may name the program `config-sync/main.js`.
      const leak = /ringwatch-system|ringwatch_build_info|config-sync(?!\/main)/.exec(await response.text());
      expect([path, response.status, leak]).toEqual([path, 200, null]);
    }
    const metrics = `metrics?host=${BROKER}&${range}`;
    for (const path of [`host?id=${BROKER}`, metrics, `${metrics}&step=10`])
      expect([path, (await request(`/api/v1/${path}`)).status]).toEqual([path, 404]);
    const brokerStatus = async () => (await fetch(`${system.broker}/api/v1/status`)).json();
    await expect.poll(brokerStatus, WAIT).toMatchObject({ hosts: 1 });
  });

  test('a backup can be restored, because it omits the processes', async () => {
    const store = (command: string) =>
      ringwatch('store', command, join(system.data, 'backup'), '--broker', system.broker);
    await store('backup');
    expect((await store('restore')).stdout).not.toMatch(/ringwatch-system|host_reserved/);
  });

  test('self-reports continue while Redis is down', async () => {
    await redis.kill();
    const recent = `timestamp(ringwatch_build_info{job="ringwatch-system"}) > ${Date.now() / 1_000 + 2}`;
    await expect.poll(() => instancesOf(system.url, recent), WAIT).toEqual(HOSTS);
  });
});

describe('with certificates and tokens', () => {
  const HOSTS = ['broker/b0', 'broker/b1', 'broker/b2', 'gateway/gateway'].map(
    (name) => `ringwatch-system/${name}`,
  );
  let system: GuardedSystem;
  let gateway: string;
  const brokerAt = (index: number): ChildApp => system.brokers[index] as ChildApp;

  beforeAll(async () => {
    system = await startGuardedSystem();
    gateway = system.gateway.http;
    await untilUp(gateway, HOSTS);
  });

  afterAll(stopAll);

  test('self-reports are not counted as reports', async () => {
    const reports = await promql(gateway, 'sum(ringwatch_reports_total)');
    expect(reports.map(({ value }) => value?.[1])).toEqual(['0']);
  });

  test('a token for some hosts sees no process', async () => {
    const headers = { authorization: `Bearer ${readFileSync(system.webTokenFile, 'utf8').trim()}` };
    expect(await promql(gateway, `count(${UP}) or vector(0)`, { headers })).toMatchObject([
      { value: [expect.any(Number), '0'] },
    ]);
  });

  test("an agent's certificate cannot report for a process", async () => {
    const stream = new IngestStream({
      brokers: [brokerAt(0).grpc],
      credentials: clientCredentials(),
      key: 'a',
    });
    const report = reportOf({
      hostId: HOSTS[0] as string,
      timestamp: Date.now() / 1_000,
      metrics: { up: 1 },
    });
    const { refusals } = await stream.send([report]).finally(() => stream.close());
    expect(refusals.map(({ fault }) => fault.reason)).toEqual(['host_reserved']);
  });

  test('the request of a broker that copies history returns self-reports', async () => {
    const hostId = HOSTS[0] as string;
    const queries = new BrokerQueries({ brokers: [brokerAt(0).grpc], credentials: clientCredentials() });
    const when = { $case: 'range', value: { start: 1, end: Date.now() / 1_000 } } as const;
    const reply = await queries
      .getMetrics({ hostId, when, metrics: [], limit: 0, packed: true })
      .finally(() => queries.close());
    expect(unpackResponse(hostId, reply).length).toBeGreaterThan(0);
  });

  test('a short loss of quorum leaves no gap', async () => {
    const OUTAGE_MS = 6_000;
    const start = Date.now() / 1_000;
    for (const index of [1, 2]) brokerAt(index).signal('SIGSTOP');
    await delay(OUTAGE_MS);
    const end = Date.now() / 1_000;
    for (const index of [1, 2]) brokerAt(index).signal('SIGCONT');
    const count = `count_over_time(ringwatch_build_info[${Math.floor(end - start)}s] @ ${end})`;
    // A loaded machine delays the sampling timer.
    const complete = `${count} >= ${OUTAGE_MS / INTERVAL_MS - 3}`;
    await expect.poll(() => instancesOf(gateway, complete), WAIT).toEqual([HOSTS[0], HOSTS[3]]);
  });

  test('deleting the host of a stopped process ends its series', async () => {
    const stopped = HOSTS[2] as string;
    expect(await brokerAt(2).stop()).toBe(0);
    await expect.poll(() => instancesOf(gateway, `${UP} == 0`), WAIT).toEqual([stopped]);
    const deleted = await fetch(`${gateway}/api/v1/host?id=${stopped}`, { method: 'DELETE' });
    expect(deleted.status).toBe(204);
    await expect.poll(() => instancesOf(gateway, UP), WAIT).toEqual(HOSTS.filter((host) => host !== stopped));
  });

  test('self-reports that wait for a quorum do not block a shutdown', async () => {
    await brokerAt(1).kill();
    await delay(3 * INTERVAL_MS);
    expect(await Promise.all([brokerAt(0).stop(), system.gateway.stop()])).toEqual([0, 0]);
  });
});
