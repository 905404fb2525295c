/**
 * The footprint of `start --single`, over that of a plain `start` of release 0.2.0.
 *
 * 1. Each system has a new folder, this machine as its only host, and the built-in rules. All its processes
 *    count, including the launcher. Both run on this Node, without a compile cache.
 * 2. The start's CPU is counted until the gateway returns a sample of the agent.
 * 3. The systems start one after another, and then idle side by side. Idle CPU is that of each system's
 *    second minute, and memory is the mean of that minute.
 *
 * usage: npm run bench -- single [--rounds N] [--release CHECKOUT]
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { buildBroker, bundleApp } from '../src/chaos/upgrade.ts';
import { userEnvironment, type SystemSummary } from '../src/install/installed-package.ts';
import { request } from '../src/json-request.ts';
import { freePortBase } from '../src/launcher.ts';
import { anonymousMibOf, cpuSecondsOf, descendantsOf } from '../src/process-usage.ts';
import { ROOT } from '../src/system.ts';
import { until } from '../src/until.ts';

const RELEASE = '00242430';
const MINUTE_MS = 60_000;
const MEMORY_SAMPLES = 12;
const FIGURES = { memory: 'MiB', idle: 'millicores', start: 's' } as const;
const NAMES = { memory: 'anonymous memory', idle: 'idle CPU', start: 'CPU until the first query result' };

type Footprint = Record<keyof typeof FIGURES, number>;

interface Started {
  readonly footprint: Promise<Footprint>;
  readonly stop: () => Promise<unknown>;
}

const { values: flags } = parseArgs({ options: { rounds: { type: 'string' }, release: { type: 'string' } } });
const scratch = mkdtempSync(join(tmpdir(), 'ringwatch-single-bench-'));

function buildRelease(): string {
  const checkout = join(scratch, 'release');
  buildBroker(RELEASE, checkout);
  for (const app of ['config-sync', 'visualization-gateway', 'agent', 'cli']) bundleApp(checkout, app);
  return checkout;
}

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
  console.log(JSON.stringify({ bench: 'single', name, value, unit, min: sorted[0], max: sorted.at(-1) }));
}

try {
  const release = flags.release ?? buildRelease();
  const rounds: { readonly before: Footprint; readonly single: Footprint }[] = [];
  while (rounds.length < Number(flags.rounds ?? 3)) {
    const before = await startSystem(release);
    const single = await startSystem(ROOT, '--single');
    rounds.push({ before: await before.footprint, single: await single.footprint });
    await Promise.all([before.stop(), single.stop()]);
  }
  for (const [figure, unit] of Object.entries(FIGURES) as [keyof Footprint, string][]) {
    const name = NAMES[figure];
    print(
      `${name} of release 0.2.0`,
      rounds.map(({ before }) => before[figure]),
      unit,
    );
    print(
      `${name} of --single`,
      rounds.map(({ single }) => single[figure]),
      unit,
    );
    print(
      name,
      rounds.map(({ before, single }) => single[figure] / before[figure]),
      'ratio',
    );
  }
} finally {
  rmSync(scratch, { recursive: true, force: true });
}
