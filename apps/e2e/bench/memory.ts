/**
 * The footprint of `ringwatch start`, with its defaults and with `--single`. The argument `agent` compares
 * the agent with node exporter instead. `--release` compares the default start, or the agent, with that of a
 * built checkout. The argument `aged` needs it, and compares two brokers: see aged-broker.ts.
 *
 * 1. Each system has a new folder, this machine as its only host, and the built-in rules. All its processes
 *    count, including the launcher. Both run on this Node, without a compile cache.
 * 2. The start's CPU is counted until the gateway returns a sample of the agent.
 * 3. The systems start one after another, and then idle side by side. Idle CPU is that of each system's
 *    second minute, and memory is the mean of that minute.
 *
 * usage: npm run bench -- memory [aged | agent [--seconds 30]] [--release ABSOLUTE_PATH] [--rounds N]
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { userEnvironment, type SystemSummary } from '../src/install/installed-package.ts';
import { request } from '../src/json-request.ts';
import { freePortBase } from '../src/launcher.ts';
import { anonymousMibOf, cpuSecondsOf, descendantsOf } from '../src/process-usage.ts';
import { ROOT } from '../src/system.ts';
import { until } from '../src/until.ts';
import { compareAgedBrokers } from './aged-broker.ts';
import { compareWithRelease, measureFootprints } from './agent-footprint.ts';

const MINUTE_MS = 60_000;
const MEMORY_SAMPLES = 12;
const UNITS: Readonly<Record<string, string>> = {
  memory: 'MiB of anonymous memory',
  idle: 'millicores',
  start: 'CPU seconds',
  rss: 'MB',
  cpu: '% of a core',
  series: 'series',
};

type Footprint = Record<'memory' | 'idle' | 'start', number>;

interface Started {
  readonly footprint: Promise<Footprint>;
  readonly stop: () => Promise<unknown>;
}

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: 'string', default: '3' },
    release: { type: 'string' },
    seconds: { type: 'string', default: '30' },
  },
});
const scratch = mkdtempSync(join(tmpdir(), 'ringwatch-memory-bench-'));

function sumOver(launcher: number, valueOf: (pid: number) => number): number {
  return [launcher, ...descendantsOf(launcher)].reduce((sum, pid) => sum + valueOf(pid), 0);
}

/** Resolves at the first query result. */
async function startSystem(checkout: string, ...startFlags: string[]): Promise<Started> {
  const data = mkdtempSync(join(scratch, 'data-'));
  const args = [
    'start',
    '--json',
    '--data',
    data,
    '--port-base',
    String(await freePortBase()),
    ...startFlags,
  ];
  const secondMinute = delay(MINUTE_MS);
  const child = spawn(process.execPath, [join(checkout, 'apps/cli/bundle/main.js'), ...args], {
    env: userEnvironment(),
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const pid = child.pid as number;
  let summary: SystemSummary | undefined;
  createInterface({ input: child.stdout }).on('line', (line) => {
    if (line.startsWith('{')) summary = JSON.parse(line) as SystemSummary;
  });
  const hasResult = async (): Promise<boolean> => {
    if (summary === undefined) return false;
    const response = await request(`${summary.gateway.url}/prometheus/api/v1/query?query=load1`);
    return (response as { data: { result: unknown[] } }).data.result.length > 0;
  };
  await until('the first query result', hasResult, { timeoutMs: MINUTE_MS, intervalMs: 100 });
  const start = sumOver(pid, cpuSecondsOf);
  return {
    footprint: secondMinute.then(async () => ({ start, ...(await measureMinute(pid)) })),
    stop: () => {
      child.kill('SIGINT');
      return once(child, 'close');
    },
  };
}

async function measureMinute(launcher: number): Promise<Omit<Footprint, 'start'>> {
  const cpuBefore = sumOver(launcher, cpuSecondsOf);
  const startMs = performance.now();
  let memory = 0;
  for (let i = 0; i < MEMORY_SAMPLES; i++) {
    await delay(MINUTE_MS / MEMORY_SAMPLES);
    memory += sumOver(launcher, anonymousMibOf) / MEMORY_SAMPLES;
  }
  const cpuMs = 1_000 * (sumOver(launcher, cpuSecondsOf) - cpuBefore);
  return { memory, idle: (1_000 * cpuMs) / (performance.now() - startMs) };
}

function print(name: string, values: readonly number[], unit: string): void {
  const sorted = values.map((value) => Number(value.toPrecision(3))).toSorted((a, b) => a - b);
  const value = sorted[Math.floor(sorted.length / 2)];
  console.log(JSON.stringify({ bench: 'memory', name, value, unit, min: sorted[0], max: sorted.at(-1) }));
}

async function measureSystems(): Promise<Record<string, Footprint>> {
  const three = await startSystem(ROOT);
  const single = await startSystem(ROOT, '--single');
  const footprints = { 'three brokers': await three.footprint, '--single': await single.footprint };
  await Promise.all([three.stop(), single.stop()]);
  return footprints;
}

/** The first system idles beside the second one's start, so the order alternates. */
async function compareSystems(release: string, round: number): Promise<Record<string, Footprint>> {
  const systems = new Map<string, Started>();
  for (const name of round % 2 === 0 ? ['own', 'release'] : ['release', 'own'])
    systems.set(name, await startSystem(name === 'own' ? ROOT : release));
  const own = await (systems.get('own') as Started).footprint;
  const other = await (systems.get('release') as Started).footprint;
  await Promise.all(systems.values().map(({ stop }) => stop()));
  const ratio = {
    memory: own.memory / other.memory,
    idle: own.idle / other.idle,
    start: own.start / other.start,
  };
  return { 'three brokers': own, release: other, ratio };
}

function measure(round: number): Promise<object> {
  if (positionals[0] === 'aged') {
    if (flags.release === undefined) throw new Error('memory aged needs --release with a built checkout');
    return compareAgedBrokers(flags.release);
  }
  if (positionals[0] !== 'agent')
    return flags.release === undefined ? measureSystems() : compareSystems(flags.release, round);
  if (flags.release === undefined) return measureFootprints();
  return compareWithRelease(flags.release, Number(flags.seconds));
}

try {
  const rounds: Record<string, object>[] = [];
  while (rounds.length < Number(flags.rounds)) rounds.push({ ...(await measure(rounds.length)) });
  for (const subject of Object.keys(rounds[0] ?? {})) {
    for (const [figure, unit] of Object.entries(UNITS)) {
      const values = rounds.flatMap((round) => (round[subject] as Record<string, number>)[figure] ?? []);
      if (values.length > 0) print(`${subject}, ${figure}`, values, subject === 'ratio' ? 'times' : unit);
    }
  }
} finally {
  rmSync(scratch, { recursive: true, force: true });
}
