/**
 * The CPU of queries and the broker's memory, before many short-lived instances and after their expiry. The
 * broker has its default settings and keeps running while its clock advances by 20 days.
 *
 * usage: npm run bench -- churn [instances, default 50000] [--redis]
 */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { packValues, schemaOf } from '@ringwatch/metrics';
import { startRedis } from '../../../tools/services/index.mjs';
import { anonymousMibOf, cpuMsOf, untilIdle } from '../src/process-usage.ts';
import { QuerySystem } from '../src/prometheus/query-system.ts';
import { required } from '../src/prometheus/reference-programs.ts';
import { encodeWriteRequest, remoteWrite } from '../src/prometheus/remote-write.ts';
import { confirmClock } from '../src/confirm-clock.ts';

const SHIFT_MS = 20 * 86_400_000;
const LIVE_HOSTS = 100;
const SERIES_PER_REQUEST = 2_000;
const REPEATS = 400;
/** The index is maintained once a minute. */
const SETTLE_SECONDS = 65;

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: { redis: { type: 'boolean' } },
});
const instances = Number(positionals[0] ?? 50_000);
const trigger = join(mkdtempSync(join(tmpdir(), 'ringwatch-churn-')), 'shift');
process.env['NODE_OPTIONS'] = `--import=${new URL('../src/upgrade/shifted-clock.ts', import.meta.url).href}`;
process.env['FIXTURE_CLOCK_OFFSET_MS'] = String(SHIFT_MS);
process.env['FIXTURE_CLOCK_TRIGGER'] = trigger;
const redis = flags.redis === true ? await required(startRedis()) : undefined;
const system = await QuerySystem.start(16, redis ? ['--redis-url', redis.url] : []);
let offsetMs = 0;

function writeInstances(prefix: string, from: number, count: number): Promise<void> {
  const series = Array.from({ length: count }, (_, i) => ({
    labels: { __name__: 'queue_length', job: 'shop', instance: `${prefix}-${from + i}:8080` },
    timesMs: [Date.now() + offsetMs],
    values: [1],
  }));
  return remoteWrite(system.broker.http, encodeWriteRequest(series));
}

/** The leaders follow the new time once reports confirm it. */
function sendReports(): Promise<void> {
  const report = {
    timestamp: (Date.now() + offsetMs) / 1_000,
    intervalMs: 60_000,
    labels: undefined,
    schema: schemaOf(['load1']),
    values: packValues([1]),
    late: false,
  };
  return system.send(Array.from({ length: LIVE_HOSTS }, (_, i) => ({ ...report, hostId: `machine-${i}` })));
}

/** Each URL gets a new time, so that the gateway's cache cannot serve it. */
function queriesAt(now: number): Record<string, string> {
  const range = `start=${now - 3_600}&end=${now}`;
  return {
    'one series': `/prometheus/api/v1/query?query=queue_length{instance="live-0:8080"}&time=${now}`,
    'sum by name': `/prometheus/api/v1/query?query=sum(queue_length)&time=${now}`,
    'sum over an hour': `/prometheus/api/v1/query_range?query=sum(queue_length)&${range}&step=60`,
    'label values': `/prometheus/api/v1/label/instance/values?${range}`,
    'Top-K': `/api/v1/top?metric=queue_length&function=last&${range}`,
  };
}

async function cpuMsPerQuery(name: string): Promise<number> {
  const api = await system.api();
  const beforeMs = cpuMsOf(system.broker.pid);
  for (let i = 0; i < REPEATS; i++) {
    const response = await fetch(new URL(queriesAt((Date.now() + offsetMs) / 1_000)[name] as string, api));
    const text = await response.text();
    if (!response.ok || !/live-0|"100"/.test(text))
      throw new Error(`the query "${name}" returned ${text.slice(0, 300)}`);
  }
  return (cpuMsOf(system.broker.pid) - beforeMs) / REPEATS;
}

/** The first round only warms up. */
async function measure(): Promise<Map<string, number>> {
  await writeInstances('live', 0, LIVE_HOSTS);
  await untilIdle([system.broker.pid], 60_000);
  const figures = new Map<string, number>();
  const names = Object.keys(queriesAt(0));
  for (const name of [...names, ...names]) figures.set(name, await cpuMsPerQuery(name));
  return figures.set('memory', anonymousMibOf(system.broker.pid));
}

/** Sends reports until the index has been maintained. The instances stay for their rollups. */
async function settle(): Promise<void> {
  for (let second = 0; second < SETTLE_SECONDS; second++) {
    await sendReports();
    await delay(1_000);
  }
}

try {
  await sendReports();
  const before = await measure();
  for (let from = 0; from < instances; from += SERIES_PER_REQUEST)
    await writeInstances('pod', from, Math.min(SERIES_PER_REQUEST, instances - from));
  await untilIdle([system.broker.pid], 120_000);
  writeFileSync(trigger, '');
  await delay(2_000);
  offsetMs = SHIFT_MS;
  await confirmClock(system.broker.http);
  await settle();
  for (const [name, value] of await measure()) {
    const ratio = Number((value / (before.get(name) as number)).toPrecision(3));
    const unit = name === 'memory' ? 'MiB' : 'ms of CPU';
    console.log(
      JSON.stringify({
        bench: 'churn',
        name,
        value: Number(value.toPrecision(3)),
        unit,
        against: 'before',
        ratio,
      }),
    );
  }
} finally {
  await system.stop();
  await redis?.stop();
}
