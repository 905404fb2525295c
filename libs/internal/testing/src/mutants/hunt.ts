/**
 * Searches a scratch copy for its planted bug: first with the conformance scenarios, then with simulations.
 */
import { execFile, fork } from 'node:child_process';
import { env } from 'node:process';
import { fileURLToPath } from 'node:url';
import { isCrash } from './crash.ts';
import type { Run } from './run-seeds.ts';

/** A run that failed. */
export interface FailedRun {
  readonly seed: number;
  readonly violation: string;
}

export interface HuntOptions {
  /** Name of the function that the bundle exports. */
  readonly simulate: string;
  readonly firstSeed: number;
  readonly count: number;
  readonly budgetMs: number;
}

const SCENARIOS_MS_MAX = 60_000;
/** A run normally takes under a second, so a run that reaches this limit is stuck. */
const RUN_MS_MAX = 120_000;
const OUTPUT_BYTES_MAX = 64 * 1024 * 1024;
/** Path of the sibling runner, with this file's extension (source or compiled). */
const runner = fileURLToPath(import.meta.url).replace(/hunt(?=\.\w+$)/, 'run-seeds');

/**
 * Runs the scenarios in `folder` with a bundle of the conformance program.
 * @returns the files that failed.
 * @throws if the program crashes or times out.
 */
export function failedScenarios(bundle: string, folder: string): Promise<string[]> {
  const options = {
    env: { ...env, RAFT_CONFORMANCE_DIR: folder },
    timeout: SCENARIOS_MS_MAX,
    maxBuffer: OUTPUT_BYTES_MAX,
    killSignal: 'SIGKILL',
  } as const;
  return new Promise((resolve, reject) => {
    execFile(process.execPath, [bundle], options, (error, stdout) => {
      const failed = [...stdout.matchAll(/^(\w+\/[\w.-]+\.txt): line/gm)].map(([, file = '']) => file);
      const crash = stdout.split('\n').find(isCrash);
      if (error === null || (failed.length > 0 && crash === undefined)) resolve(failed);
      else reject(new Error(`the scenarios crashed or timed out: ${crash ?? error.message}`));
    });
  });
}

/**
 * Runs `count` seeds with a simulator bundle, until one fails or the time budget is spent.
 * @throws if the simulator exits or is stuck.
 */
export function firstFailedRun(
  bundle: string,
  { simulate, firstSeed, count, budgetMs }: HuntOptions,
): Promise<{ readonly failed: FailedRun | undefined; readonly runs: number }> {
  return new Promise((resolve, reject) => {
    const child = fork(runner, [bundle, simulate, `${firstSeed}`, `${count}`], {
      execArgv: ['--conditions=@ringwatch/source'],
    });
    let runs = 0;
    let failed: FailedRun | undefined;
    let stopped = false;
    const stop = (): void => {
      stopped = true;
      child.kill('SIGKILL');
    };
    const stuck = (): void => {
      reject(new Error(`seed ${firstSeed + runs} did not finish within ${RUN_MS_MAX / 1_000} s`));
      stop();
    };
    const budget = setTimeout(stop, budgetMs);
    let patience = setTimeout(stuck, RUN_MS_MAX);
    child.on('message', ({ seed, violation }: Run) => {
      runs++;
      clearTimeout(patience);
      patience = setTimeout(stuck, RUN_MS_MAX);
      if (violation !== undefined) failed = { seed, violation };
    });
    child.on('error', reject);
    child.on('exit', (code) => {
      clearTimeout(budget);
      clearTimeout(patience);
      if (code === 0 || stopped) resolve({ failed, runs });
      else reject(new Error(`the simulator exited with ${code} after ${runs} runs`));
    });
  });
}
