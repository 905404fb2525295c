/**
 * The runner behind the `simulate` targets: one run per seed, on all cores. Options: `--seeds N` (default
 * 2,000), `--from S` (default 1), `--seed S` for a single run, and `--first` to stop at the first failure.
 * Exits with 1 if a run violates an invariant, or if too few runs exercise a required event.
 */
import { availableParallelism } from 'node:os';
import { argv, exit, stdout } from 'node:process';
import { parseArgs } from 'node:util';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { systemClock } from '@ringwatch/kernel/system';

/** The result of one run. */
export interface SeedResult {
  readonly seed: number;
  readonly counters: object;
  /** The first violated invariant. */
  readonly violation: string | undefined;
}

export interface Simulation {
  /** `import.meta.url` of the program, which is run in workers too. */
  readonly url: string;
  readonly simulate: (seed: number) => SeedResult | Promise<SeedResult>;
  /** Counters that must be non-zero in more than `neededRatio` of the runs. */
  readonly needed: readonly string[];
  readonly neededRatio?: number;
}

/** Every `step`-th seed in `[from, to)`. */
interface Share {
  readonly from: number;
  readonly to: number;
  readonly step: number;
}

export async function simulateSeeds(simulation: Simulation): Promise<void> {
  if (isMainThread) exit(await simulateAll(simulation));
  // Runs create millions of faults whose stack traces are never read.
  Error.stackTraceLimit = 0;
  const { from, to, step } = workerData as Share;
  for (let seed = from; seed < to; seed += step) parentPort?.postMessage(await simulation.simulate(seed), []);
}

/** @returns the exit code. */
async function simulateAll({ url, needed, neededRatio = 0 }: Simulation): Promise<number> {
  const { values } = parseArgs({
    args: argv.slice(2),
    options: {
      seeds: { type: 'string', default: '2000' },
      from: { type: 'string', default: '1' },
      seed: { type: 'string' },
      first: { type: 'boolean', default: false },
    },
  });
  const from = Number(values.seed ?? values.from);
  const seeds = values.seed === undefined ? Number(values.seeds) : 1;
  const totals = new Map<string, number>();
  const tried = new Map<string, number>();
  let done = 0;
  let failed = 0;
  const beganMs = systemClock.monotonicMs();
  await simulateOnAllCores(url, from, from + seeds, ({ seed, counters, violation }) => {
    done++;
    for (const [name, value] of Object.entries(counters) as [string, number][]) {
      totals.set(name, (totals.get(name) ?? 0) + value);
      if (value > 0) tried.set(name, (tried.get(name) ?? 0) + 1);
    }
    if (seeds === 1 && totals.has('fingerprint'))
      stdout.write(`seed ${seed}: fingerprint ${totals.get('fingerprint')}\n`);
    if (violation === undefined) return true;
    failed++;
    stdout.write(`seed ${seed}: ${violation}\n`);
    return !values.first;
  });
  const seconds = (systemClock.monotonicMs() - beganMs) / 1_000;
  totals.delete('fingerprint');
  stdout.write(`${[...totals].map(([name, value]) => `${name} ${value}`).join(', ')}\n`);
  const events = totals.get('events');
  const rate = events === undefined ? `${done} runs` : `${Math.round(events / seconds)} events/s`;
  stdout.write(`${rate} in ${seconds.toFixed(1)} s\n`);
  // A single run or an interrupted batch need not exercise everything.
  const isWhole = done === seeds && seeds > 1;
  const untried = isWhole ? needed.filter((name) => (tried.get(name) ?? 0) <= neededRatio * seeds) : [];
  for (const name of untried) stdout.write(`${tried.get(name) ?? 0} runs of ${seeds} had any ${name}\n`);
  stdout.write(`${done - failed} passed, ${failed + untried.length} failed\n`);
  return failed + untried.length === 0 ? 0 : 1;
}

/** Passes each result to `take` until all runs finish or it returns false. */
async function simulateOnAllCores(
  url: string,
  from: number,
  to: number,
  take: (result: SeedResult) => boolean,
): Promise<void> {
  const step = Math.min(availableParallelism(), to - from);
  const workers = Array.from(
    { length: step },
    (_, i) => new Worker(new URL(url), { workerData: { from: from + i, to, step } }),
  );
  const ends = workers.map(
    (worker) =>
      new Promise<void>((resolve, reject) => {
        worker.on('message', (result: SeedResult) => {
          if (!take(result)) for (const other of workers) void other.terminate();
        });
        worker.once('error', reject);
        worker.once('exit', () => resolve());
      }),
  );
  await Promise.all(ends);
}
