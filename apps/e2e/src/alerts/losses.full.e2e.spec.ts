// @module-tag redis
/** Each row causes a real loss. The unchanged built-in rule must announce it, and its remedy must end it. */
import { once } from 'node:events';
import { renameSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { askRedis } from '../../../../tools/services/index.mjs';
import { launchChromium } from '../browser.ts';
import { exportOfReplicas } from '../prometheus/pod-resources.ts';
import { scrape } from '../scrape.ts';
import { AGENT_ROWS } from './agent-losses.ts';
import { promql } from './instant-query.ts';
import { PROMETHEUS_ROWS } from './prometheus-losses.ts';
import { WatchedBroker, type Row } from './watched-broker.ts';

/** The slowest rules are pending for five minutes. */
const WAIT = { timeout: 420_000, interval: 2_000 };
const TEST = { timeout: 900_000 };
const MIB = 2 ** 20;
const HOUR_MS = 3_600_000;
/** Data reaches the store and leaves the log within seconds, instead of 15 minutes. */
const SHORT_LOG = ['--retained-ms=1000', '--trim-delay-ms=1000', '--history-window-seconds=10'];

const sample = (name: string, value = 1, timeMs = Date.now()) => ({
  labels: { __name__: name, instance: 'db-1' },
  timesMs: [timeMs],
  values: [value],
});

/** Writes about 1 MiB of incompressible samples in each of the past hours. */
async function fillHours(system: WatchedBroker, hours: number) {
  for (let hour = hours; hour > 0; hour--) {
    const startMs = Date.now() - hour * HOUR_MS;
    const timesMs = Array.from({ length: 1_000 }, (_, i) => startMs + 500 * i);
    const series = Array.from({ length: 130 }, (_, i) => ({
      ...sample(`m${i}`),
      timesMs,
      values: timesMs.map(Math.random),
    }));
    expect(await system.write(...series)).toBe(204);
  }
}

const writeManySeries = (system: WatchedBroker, count: number) =>
  system.write(...Array.from({ length: count }, (_, i) => sample(`m${i}`)));

/** Starts on Redis, and waits until only Redis has a sample of `flag`. */
async function storeInRedis(system: WatchedBroker) {
  const redis = await system.startRedis();
  await system.start(`--redis-url=${redis.url}`, ...SHORT_LOG);
  await system.write(sample('flag'));
  const findKey = async () => (await askRedis(redis.port, 'KEYS', 'monitor:pages:*db-1*')).trim();
  const key = await vi.waitUntil(findKey, WAIT);
  await delay(30_000);
  return { redis, key: key.split('\n')[0] as string };
}

const startGateway = (system: WatchedBroker, ...flags: string[]) =>
  system.startApp(
    'visualization-gateway',
    `--brokers=${system.broker.grpc}`,
    ...system.consulFlags,
    ...flags,
  );

const ROWS: readonly Row[] = [
  {
    when: 'Redis is emptied',
    warning: /RingwatchHistoryLost: History up to \d{4}-.* is lost from storage main/,
    async provoke(system) {
      await system.configure('alert-rules/Flag', {
        expression: 'last_over_time(flag[1h]) > 0',
        severity: 'info',
      });
      const { redis } = await storeInRedis(system);
      const gateway = await startGateway(system);
      const listAlerts = async () => (await fetch(`${gateway.http}/prometheus/api/v1/alerts`)).text();
      await vi.waitFor(async () => expect(await listAlerts()).toContain('"Flag"'), WAIT);
      await askRedis(redis.port, 'FLUSHALL');
      await system.write(sample('flag', 0));
      return async () => {
        await delay(20_000);
        expect(await listAlerts()).toContain('"Flag"');
        expect((await system.cli('losses', 'accept')).output).toMatch(/lost +main .* yes/);
        await vi.waitFor(async () => expect(await listAlerts()).not.toContain('"Flag"'), WAIT);
      };
    },
  },
  {
    when: 'Redis restarts empty, and also after the broker restarts',
    warning: /RingwatchHistoryLost: .* storage main/,
    async provoke(system) {
      const { redis } = await storeInRedis(system);
      await redis.kill();
      await system.startRedis(redis.port);
      await vi.waitFor(async () => expect(await system.warnings()).toContain('HistoryLost'), WAIT);
      await system.start(`--redis-url=${redis.url}`, ...SHORT_LOG);
      // The restarted broker knows the firing alert from its log, and must not resolve it.
      await delay(90_000);
      return () => system.cli('losses', 'accept');
    },
  },
  {
    when: 'the embedded store is deleted',
    warning: /RingwatchHistoryLost: .* storage embedded/,
    async provoke(system) {
      await system.start(...SHORT_LOG);
      await delay(45_000);
      await system.broker.stop();
      renameSync(join(system.folder, 'broker/store'), join(system.folder, 'deleted'));
      await system.start(...SHORT_LOG);
      return () => system.cli('losses', 'accept');
    },
  },
  {
    when: 'a page is corrupt',
    warning: /RingwatchHistoryCorrupt: .* storage redis/,
    async provoke(system) {
      const { redis, key } = await storeInRedis(system);
      await askRedis(redis.port, 'HSET', key, '0', 'overwritten');
      // The head still has the sample.
      await system.start(`--redis-url=${redis.url}`, ...SHORT_LOG);
      const gateway = await startGateway(system);
      system.repeat(() => promql(gateway.http, 'flag[1h]'));
      return () => system.cli('losses', 'accept', '--cause=corrupt');
    },
  },
  {
    when: 'a route changes without a move',
    warning: /RingwatchHistoryStranded: .* storage main/,
    async provoke(system) {
      const second = await system.startRedis();
      await system.configure('storage-clusters/second', {
        mode: 'standalone',
        addresses: [`127.0.0.1:${second.port}`],
      });
      const { redis } = await storeInRedis(system);
      await system.configure('routes/databases', { hosts: 'db-*', storageCluster: 'second' });
      const flags = [`--from=${redis.url}`, `--to=${second.url}`, '--cluster=second', '--window=10'];
      return async () => expect(await system.cli('store', 'move', ...flags)).toMatchObject({ code: 0 });
    },
  },
  {
    when: 'the store fills faster than its retention allows',
    warning: /RingwatchStoreFillingUp: .* broker only .* will hold about \d+h/,
    async provoke(system) {
      await system.start();
      await fillHours(system, 11);
      await system.start(`--store-bytes-max=${16 * MIB}`);
      expect((await system.cli('status')).output).toMatch(/retention: about 0\.\d+ days of 15 days/);
      return () => system.start();
    },
  },
  {
    when: 'the store is full',
    warning: /RingwatchHistoryEvicted: .* keeps only about \d+h/,
    async provoke(system) {
      await system.start();
      await fillHours(system, 22);
      await system.start(`--store-bytes-max=${16 * MIB}`);
      return () => system.start();
    },
  },
  {
    when: 'rollups cannot be written',
    warning: /RingwatchRollupsFailing: Broker only/,
    async provoke(system) {
      const redis = await system.startRedis();
      await askRedis(redis.port, 'SET', 'monitor:rollup-days:db-1', 'of another program');
      await system.start(`--redis-url=${redis.url}`, ...SHORT_LOG);
      await system.write(sample('old', 1, Date.now() - 3 * HOUR_MS), sample('new'));
    },
  },
  {
    when: 'snapshots cannot be written',
    warning: /RingwatchSnapshotsFailing: Broker only/,
    async provoke(system) {
      await system.start(`--log-bytes-max=${64 * MIB}`);
      const snapshots = join(system.folder, 'broker/raft/snapshots');
      renameSync(snapshots, `${snapshots}.away`);
      await fillHours(system, 8);
      return () => renameSync(`${snapshots}.away`, snapshots);
    },
  },
  {
    when: 'series approach their budget',
    warning: /RingwatchSeriesBudgetNearlyFull: Active series use [\d.]+% /,
    async provoke(system) {
      await system.start(`--memory-bytes=${128 * MIB}`);
      const [budgetBytes = 0] = await scrape(system.broker.http, 'ringwatch_series_budget_bytes');
      expect(await writeManySeries(system, budgetBytes / 700)).toBe(204);
      return () => system.start();
    },
  },
  {
    when: 'a sender reaches the series budget',
    warning: /RingwatchSeriesBudgetReached: .* sender 127\.0\.0\.1/,
    async provoke(system) {
      await system.start(`--memory-bytes=${128 * MIB}`);
      expect(await writeManySeries(system, 40_000)).toBe(400);
      return async () => {
        await system.start();
        expect(await writeManySeries(system, 40_000)).toBe(204);
      };
    },
  },
  {
    when: 'one invalid native histogram arrives',
    warning: /RingwatchNativeHistogramsDropped: .* sender 127\.0\.0\.1 .* such as latency_seconds/,
    async provoke(system) {
      await system.start();
      await sendInvalidHistogram(system, 'latency_seconds');
    },
  },
  {
    when: 'an exponential histogram is too old',
    warning: /RingwatchNativeHistogramsDropped: .* sender 127\.0\.0\.1/,
    async provoke(system) {
      await system.start();
      const exponentialHistogram = { aggregationTemporality: 2, dataPoints: [{ timeUnixNano: '1' }] };
      const metrics = [{ name: 'http.duration', exponentialHistogram }];
      await system.post('/otlp/v1/metrics', { resourceMetrics: [{ scopeMetrics: [{ metrics }] }] });
    },
  },
  {
    when: 'OTLP replicas collide',
    warning: /RingwatchResourcesCollide: .* sender 127\.0\.0\.1 .* such as pod_memory/,
    async provoke(system) {
      await system.start();
      system.repeat(() => system.post('/v1/metrics', exportOfReplicas('pod.memory')));
    },
  },
  {
    when: 'the requests of a sender are malformed',
    warning: /RingwatchSenderRejected: .* sender 127\.0\.0\.1: http_400/,
    async provoke(system) {
      await system.start();
      system.repeat(() => system.post('/api/v1/write', Buffer.from('not snappy')));
    },
  },
  {
    when: 'the clock of one host of fifty is wrong',
    warning: /RingwatchSenderRejected: .*: timestamp_in_future/,
    async provoke(system) {
      await system.start();
      const reports = Array.from({ length: 49 }, (_, i) => ({ hostId: `web-${i}`, metrics: { load1: 1 } }));
      const ahead = { hostId: 'ahead', timestamp: Date.now() / 1_000 + 3_600, metrics: { load1: 1 } };
      system.repeat(() => system.post('/api/v1/reports', [...reports, ahead]));
    },
  },
  {
    when: 'two senders write one series',
    warning: /RingwatchValuesConflict/,
    async provoke(system) {
      await system.start();
      system.repeat(async () => {
        const timeMs = Date.now();
        await system.write(sample('shared', 1, timeMs));
        await system.write(sample('shared', 2, timeMs));
      });
    },
  },
  {
    when: 'a receiver rejects a notification',
    warning: /RingwatchNotificationsDropped/,
    async provoke(system) {
      const webhook = createServer((_request, response) => response.writeHead(400).end());
      await once(webhook.listen(0, '127.0.0.1'), 'listening');
      system.onClose(() => webhook.close());
      await system.start(`--webhook-url=http://127.0.0.1:${(webhook.address() as AddressInfo).port}`);
      await sendInvalidHistogram(system, 'any');
    },
  },
  {
    when: 'a gateway lacks the receivers',
    warning: /RingwatchReceiversDiffer/,
    async provoke(system) {
      const webhook = createServer((_request, response) => response.end());
      await once(webhook.listen(0, '127.0.0.1'), 'listening');
      system.onClose(() => webhook.close());
      const receiver = `--webhook-url=http://127.0.0.1:${(webhook.address() as AddressInfo).port}`;
      await system.start(receiver);
      const gateway = await startGateway(system, '--process-name=edge');
      return async () => {
        await gateway.stop();
        await startGateway(system, '--process-name=edge', receiver);
      };
    },
  },
  {
    when: 'ALERTS series are refused',
    warning: /RingwatchOwnSeriesDropped: Process broker\/only/,
    async provoke(system) {
      await system.configure('brokers/settings', { limits: { seriesPerHostMax: 1 } });
      await system.configure('alert-rules/Flag', { expression: 'flag', severity: 'info' });
      await system.start();
      system.repeat(() => system.write(sample('flag')));
    },
  },
];

function sendInvalidHistogram(system: WatchedBroker, name: string) {
  return system.write(sample('plain'), {
    ...sample(name),
    timesMs: [],
    values: [],
    hasInvalidHistogram: true,
  });
}

test.concurrent.for([...ROWS, ...AGENT_ROWS, ...PROMETHEUS_ROWS])(
  'health warns when $when',
  TEST,
  async ({ warning, provoke }, { expect, onTestFinished }) => {
    const system = new WatchedBroker();
    onTestFinished(() => system.close());
    const remedy = await provoke(system);
    await expect.poll(() => system.warnings(), WAIT).toMatch(warning);
    const { problems, warnings } = await system.health();
    expect(warnings.join('\n')).toMatch(warning);
    expect(problems.join('\n')).not.toMatch(warning);
    if (remedy === undefined) return;
    await remedy();
    await expect.poll(() => system.warnings(), WAIT).toBe('');
  },
);

test(
  'a warning is on the page, and fails only a strict check',
  { ...TEST, tags: ['chromium'] },
  async ({ onTestFinished }) => {
    const system = new WatchedBroker();
    onTestFinished(() => system.close());
    await system.configure('brokers/settings', {});
    await system.start();
    await expect
      .poll(() => system.cli('health', '--strict'), WAIT)
      .toEqual({ code: 0, output: 'all is well\n' });
    await sendInvalidHistogram(system, '<b>orders</b>');
    await expect.poll(() => system.warnings(), WAIT).not.toBe('');
    const warning = await system.warnings();
    expect(await system.cli('health')).toEqual({
      code: 0,
      output: `warning: ${warning}\nThe Alerts page and \`ringwatch alerts --json\` give the remedies.\n`,
    });
    expect(await system.health()).toEqual({ healthy: true, problems: [], warnings: [warning] });
    expect(await system.health('--strict')).toMatchObject({ healthy: false, problems: [warning] });
    expect(await system.cli('health', '--strict')).toMatchObject({ code: 1 });
    expect(await (await fetch(`${system.broker.http}/readyz`)).json()).toMatchObject({ status: 'ready' });

    const gateway = await startGateway(system);
    const browser = await launchChromium();
    system.onClose(() => browser.close());
    const page = await browser.newPage();
    await page.goto(gateway.http);
    expect(await page.locator('.system-banner').textContent()).toContain('such as <b>orders</b>');
    await page.getByRole('link', { name: 'Show the remedy' }).click();
    await page.getByText('histogramSchemaMax').first().waitFor();
  },
);
