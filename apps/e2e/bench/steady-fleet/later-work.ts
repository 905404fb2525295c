/**
 * The work that follows a write by minutes or hours.
 *
 * 1. A separate broker receives an hour of some hosts. Its clock leaps first to the flush and the summaries,
 *    and then to the rollups and the sealing.
 * 2. This happens twice. The first round only compiles the code, as the first hours of a real broker do.
 * 3. A figure has the CPU of the broker and of Redis, without the intervals in which they are idle.
 */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { IngestStream } from '@ringwatch/broker-client';
import type { ChildApp } from '@ringwatch/testing';
import { LeapingClock } from '../../src/ageing/leaping-clock.ts';
import { AGENT, type HostModel } from '../../src/fleet/host-models.ts';
import { ReportSource } from '../../src/fleet/simulated-agents.ts';
import { cpuSecondsOf } from '../../src/process-usage.ts';
import { scrape } from '../../src/scrape.ts';
import { until } from '../../src/until.ts';
import { System } from '../fleet-history/system.ts';
import { RequestEncoder, WriteQueue } from './write-requests.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
const SAMPLES = 16_000_000;
/** The work is over after `intervals` idle intervals, which span a pass of the maintenance. */
const IDLE = { ms: 2_000, cpuSeconds: 0.08, intervals: 6 };
const FLAGS = ['--partitions', '1', '--no-evaluate-rules', '--self-report-interval-ms', '0'];
const BACKLOGS = [
  'ringwatch_log_unflushed_bytes',
  'ringwatch_sealing_backlog_seconds',
  'ringwatch_bucket_backlog_seconds',
];

/** CPU seconds per sample and copy of the history. */
export interface LaterWork {
  readonly flush: number;
  readonly sealing: number;
}

export interface Subject {
  readonly checkout: string;
  readonly hasRedis: boolean;
}

export async function measureLaterWork(model: HostModel, subject: Subject): Promise<LaterWork> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'ringwatch-fleet-'));
  const midnightMs = DAY_MS * Math.floor(Date.now() / DAY_MS);
  const clock = new LeapingClock(folder.path, midnightMs);
  const system = await System.open({ ...subject, folder: folder.path, clockEnv: clock.env });
  const samplesPerHost = (model.series.length * HOUR_MS) / model.intervalMs;
  const hosts = Math.ceil(SAMPLES / samplesPerHost);
  const redis = system.redis === undefined ? [] : [`--redis-url=${system.redis.url}`];
  // The entries of the hour stay in the log until the first leap.
  const flags = [...FLAGS, ...redis, '--grpc-port=0', `--retained-ms=${HOUR_MS + 5 * MINUTE_MS}`];
  try {
    const broker = await system.startApp('broker', flags);
    const pids = [broker, system.redis].flatMap((server) => server?.pid ?? []);
    const leap = async (timeMs: number): Promise<number> => {
      const [cpuSeconds] = await Promise.all([measureWork(broker, pids), clock.leapTo(timeMs)]);
      return cpuSeconds / (hosts * samplesPerHost);
    };
    const runRound = async (endMs: number): Promise<LaterWork> => {
      // The hour ends just within the limit on future timestamps.
      await clock.leapTo(endMs - 4.8 * MINUTE_MS);
      await (model === AGENT ? sendReports : writeSamples)(broker, model, hosts, endMs - HOUR_MS);
      await until('an idle broker', async () => (await sampleCpu(pids)) < IDLE.cpuSeconds, { intervalMs: 0 });
      return { flush: await leap(endMs + 4 * MINUTE_MS), sealing: await leap(endMs + 150 * MINUTE_MS) };
    };
    await runRound(midnightMs + HOUR_MS);
    return await runRound(midnightMs + 4 * HOUR_MS);
  } finally {
    await system.stop();
  }
}

/** Returns the CPU seconds that `pids` use until the broker has no backlog, and rests. */
async function measureWork({ http }: ChildApp, pids: readonly number[]): Promise<number> {
  let [cpuSeconds, idleIntervals] = [0, 0];
  const isOver = async (): Promise<boolean> => {
    const used = await sampleCpu(pids);
    idleIntervals = used < IDLE.cpuSeconds ? idleIntervals + 1 : 0;
    if (idleIntervals === 0) cpuSeconds += used;
    return idleIntervals >= IDLE.intervals && (await scrape(http, ...BACKLOGS)).every((size) => size === 0);
  };
  await until('the end of the later work', isOver, { intervalMs: 0, timeoutMs: 10 * MINUTE_MS });
  return cpuSeconds;
}

async function sampleCpu(pids: readonly number[]): Promise<number> {
  const read = (): number => pids.reduce((sum, pid) => sum + cpuSecondsOf(pid), 0);
  const before = read();
  await delay(IDLE.ms);
  return read() - before;
}

async function sendReports(
  broker: ChildApp,
  model: HostModel,
  hosts: number,
  firstMs: number,
): Promise<void> {
  const stream = new IngestStream({ brokers: [broker.grpc], key: 'later' });
  const sources = Array.from({ length: hosts }, (_, host) => new ReportSource(host, firstMs));
  const perMinute = MINUTE_MS / model.intervalMs;
  for (let from = 0; from < 60 * perMinute; from += perMinute) {
    const minute = Array.from({ length: perMinute }, (_, i) => sources.map((one) => one.reportAt(from + i)));
    const [refusal] = (await stream.send(minute.flat())).refusals;
    if (refusal !== undefined) throw refusal.fault;
  }
  stream.close();
}

async function writeSamples(
  broker: ChildApp,
  model: HostModel,
  hosts: number,
  firstMs: number,
): Promise<void> {
  const encoder = new RequestEncoder(model);
  const queue = new WriteQueue(broker.http);
  for (let step = 0; step < HOUR_MS / model.intervalMs; step++) {
    const timeMs = firstMs + step * model.intervalMs;
    const samples = Array.from({ length: hosts }, (_, host) => encoder.samplesOf(host, step, timeMs + host));
    await queue.write(encoder.encode(samples.flat(), 0));
  }
}
