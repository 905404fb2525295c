/**
 * The memory of Redis for an agent's history, against the estimate of `store plan` and another build.
 *
 * 1. This machine's default agent is recorded for three minutes, and replayed for each host. The clock of the
 *    broker starts at 12:05, and each build gets the same reports.
 * 2. The clock then leaps past the flush, and past the wait of retired blocks. The clock of Redis does not
 *    leap, so the raw reports are replaced with those of the last 15 minutes.
 * 3. The figure is Redis' `used_memory` above that of the empty server.
 *
 * usage: npm run bench -- redis-memory [--hosts 2] [--hours 48] [--baseline CHECKOUT]
 */
import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { IngestStream } from '@ringwatch/broker-client';
import type { ChildApp } from '@ringwatch/testing';
import { askRedis, type Server } from '../../../tools/services/index.mjs';
import { FLUSH_LEAP_MS } from '../src/ageing/aged-system.ts';
import { LeapingClock } from '../src/ageing/leaping-clock.ts';
import { request } from '../src/json-request.ts';
import { scrape } from '../src/scrape.ts';
import { expireRawReports, listKeys } from '../src/storage/redis-keys.ts';
import { appMain, ROOT, turnOffSelfReports } from '../src/system.ts';
import { until } from '../src/until.ts';
import { AgedWorkload } from './aged-workload.ts';
import { System } from './fleet-history/system.ts';
import { recordAgent } from './recording.ts';

const END = Date.UTC(2026, 0, 15, 12, 5) / 1_000;
const SLAB_SECONDS = 600;
const RAW_SECONDS = 900;
const RAW_FLUSH_MS = 5_000;
/** Longer than two passes of the maintenance. */
const STABLE_MS = 30_000;
const SETTLE = { timeoutMs: 1_800_000, intervalMs: 1_000 };
const FLAGS = ['--no-evaluate-rules', '--retained-ms=1000', '--trim-delay-ms=1000'];

const { values: flags } = parseArgs({
  options: {
    hosts: { type: 'string', default: '2' },
    hours: { type: 'string', default: '48' },
    baseline: { type: 'string' },
  },
});
const [hosts, hours] = [Number(flags.hosts), Number(flags.hours)];
const start = END - hours * 3_600;
turnOffSelfReports();
const size = { kind: 'agents', hosts, intervalSeconds: 1, start, end: END } as const;
const workload = new AgedWorkload(size, await recordAgent());

function print(name: string, value: number, unit: string, more: object = {}): void {
  console.log(
    JSON.stringify({ bench: 'redis-memory', name, value: Number(value.toPrecision(3)), unit, ...more }),
  );
}

function ringwatch(...words: string[]): { stats?: object[]; totalBytes?: number } {
  return JSON.parse(
    execFileSync(process.execPath, [appMain('cli'), '--json', ...words], { encoding: 'utf8' }),
  ) as object;
}

async function readInfo({ port }: Server, field: string): Promise<number> {
  return Number(new RegExp(`\\b${field}[:=](\\d+)`).exec(await askRedis(port, 'info'))?.[1]);
}

async function load(broker: ChildApp, first: number, end: number): Promise<void> {
  const stream = new IngestStream({ brokers: [broker.grpc], key: 'memory' });
  for (let from = first; from < end; from += SLAB_SECONDS) {
    // A broker accepts data that is older than a day only in restore mode.
    await request(`${broker.http}/api/v1/backup/restore-mode`, 'PUT');
    const [refusal] = (await stream.send([...workload.reports(from, Math.min(end, from + SLAB_SECONDS))]))
      .refusals;
    if (refusal !== undefined) throw refusal.fault;
  }
  stream.close();
  await request(`${broker.http}/api/v1/backup/restore-mode`, 'DELETE');
}

function awaitRest(broker: ChildApp, redis: Server): Promise<void> {
  const countSealingKeys = async (): Promise<string> => {
    const kinds = ['chunks', 'summary', 'block-piece'].map((kind) => listKeys(redis, kind));
    return (await Promise.all(kinds)).map(({ length }) => length).join();
  };
  const isAtRest = async (): Promise<boolean> => {
    const keys = await countSealingKeys();
    await delay(STABLE_MS);
    const [backlog] = await scrape(broker.http, 'ringwatch_bucket_backlog_seconds');
    return backlog === 0 && keys === (await countSealingKeys());
  };
  return until('the end of the background work', isAtRest, SETTLE);
}

async function measure(name: string, checkout: string): Promise<number> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'ringwatch-redis-memory-'));
  const clock = new LeapingClock(folder.path, 1_000 * END);
  const system = await System.open({ checkout, folder: folder.path, hasRedis: true, clockEnv: clock.env });
  const redis = system.redis as Server;
  try {
    const emptyBytes = await readInfo(redis, 'used_memory');
    const broker = await system.startBroker(FLAGS);
    await load(broker, start, END);
    for (let leaps = 0; leaps < 2; leaps++) {
      await clock.leapTo(clock.nowMs() + FLUSH_LEAP_MS);
      await awaitRest(broker, redis);
    }
    await expireRawReports(redis);
    const now = Math.floor(clock.nowMs() / 1_000);
    await load(broker, now - RAW_SECONDS, now);
    await delay(RAW_FLUSH_MS);
    const bytes = (await readInfo(redis, 'used_memory')) - emptyBytes;
    const { stats } = ringwatch('store', 'stats', `--redis=${redis.url}`);
    print(name, bytes / 1e6, 'MB', { stats });
    return bytes;
  } finally {
    await system.stop();
  }
}

print('series per host', workload.seriesPerHost, 'series');
const bytes = await measure('memory', ROOT);
const days = [`--days=${hours / 24}`, `--rollup-days=${hours / 24}`];
const plan = ringwatch('store', 'plan', flags.hosts, `${workload.seriesPerHost}`, '1', ...days);
print('store plan over the memory', Number(plan.totalBytes) / bytes, 'ratio');
if (flags.baseline !== undefined)
  print(
    'memory over the baseline',
    bytes / (await measure('memory of the baseline', flags.baseline)),
    'ratio',
  );
