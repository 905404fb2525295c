/**
 * The memory of one broker with its rules after two hours of 200 agents, beside that of another build.
 *
 * 1. The agents send two minutes at a time, and the brokers' clock then leaps over these minutes.
 * 2. The agents then report every second for four minutes. The figure is the mean of the last minute.
 * 3. A run fails unless both heads hold the two hours.
 */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { ChildApp } from '@ringwatch/testing';
import { LeapingClock } from '../src/ageing/leaping-clock.ts';
import { AGENT } from '../src/fleet/host-models.ts';
import { repeat } from '../src/fleet/schedule.ts';
import { openIngestStream, SimulatedAgents } from '../src/fleet/simulated-agents.ts';
import { anonymousMibOf } from '../src/process-usage.ts';
import { scrape } from '../src/scrape.ts';
import { ROOT } from '../src/system.ts';
import { until } from '../src/until.ts';
import { System } from './fleet-history/system.ts';
import { writeClockPreload } from './steady-fleet/servers.ts';

const HOSTS = 200;
const DAY_MS = 86_400_000;
const SECONDS = { aged: 7_200, perLeap: 120, settling: 180, measured: 60 };
/** A head with two hours has more. */
const HEAD_BYTES_PER_SAMPLE_MIN = 0.5;

interface Subject {
  readonly broker: ChildApp;
  readonly agents: SimulatedAgents;
}

export async function compareAgedBrokers(release: string): Promise<Record<string, { memory: number }>> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'ringwatch-aged-'));
  await using running = new AsyncDisposableStack();
  const firstMs = DAY_MS * Math.floor(Date.now() / DAY_MS);
  const clock = new LeapingClock(folder.path, firstMs);
  const clockEnv = { ...clock.env, NODE_OPTIONS: writeClockPreload(folder.path) };
  const subjects: Subject[] = [];
  for (const checkout of [ROOT, release]) {
    const own = join(folder.path, String(subjects.length));
    const system = await System.open({ checkout, folder: own, hasRedis: false, clockEnv });
    running.defer(() => system.stop());
    const broker = await system.startBroker([]);
    const connect = (host: number) => openIngestStream(host, { brokers: [broker.grpc] });
    const agents = new SimulatedAgents(HOSTS, { connect, firstMs });
    running.defer(() => agents.close());
    subjects.push({ broker, agents });
  }
  const report = (): void => subjects.forEach(({ agents }) => agents.report());
  for (let second = SECONDS.perLeap; second <= SECONDS.aged; second += SECONDS.perLeap) {
    for (let i = 0; i < SECONDS.perLeap; i++) report();
    await until('the acknowledgements', () => subjects.every(({ agents }) => agents.backlog === 0));
    await clock.leapTo(firstMs + second * 1_000);
  }
  const over = new AbortController();
  const reporting = repeat(Date.now(), AGENT.intervalMs, over.signal, report);
  await delay(SECONDS.settling * 1_000);
  const [own = 0, other = 0] = await Promise.all(subjects.map(measure)).finally(() => over.abort());
  await reporting;
  return { 'aged broker': { memory: own }, release: { memory: other }, ratio: { memory: own / other } };
}

async function measure({ broker }: Subject): Promise<number> {
  let memoryMib = 0;
  for (let i = 0; i < SECONDS.measured; i++) {
    await delay(1_000);
    memoryMib += anonymousMibOf(broker.pid) / SECONDS.measured;
  }
  const [headBytes = 0] = await scrape(broker.http, 'ringwatch_query_head_bytes');
  const samples = HOSTS * AGENT.series.length * SECONDS.aged;
  console.error(
    `memory: ${Math.round(memoryMib)} MiB, with a head of ${Math.round(headBytes / 2 ** 20)} MiB`,
  );
  if (headBytes < HEAD_BYTES_PER_SAMPLE_MIN * samples) throw new Error('a head lacks some of the two hours');
  return memoryMib;
}
