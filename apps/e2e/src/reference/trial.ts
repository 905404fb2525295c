/** The state that the scenario and the checks of one run share: time, findings and cleanup. */
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';
import { until } from '../until.ts';
import type { Plan } from './plan.ts';

const POLL_MS = 500;
/** A lasting fault repeats in every round, so each check keeps only its first problems. */
const PROBLEMS_PER_CHECK_MAX = 10;

export class Trial {
  readonly plan: Plan;
  readonly startedAtMs = Date.now();
  killedPid: number | undefined;
  /** The outage lasts from the kill until the observed recovery. Both are Unix milliseconds. */
  killedAtMs = Infinity;
  recoveredAtMs = Infinity;
  readonly #problems = new Map<string, Set<string>>();
  readonly #cleanups: (() => unknown)[] = [];
  readonly #loops: Promise<void>[] = [];
  readonly #stopped = new AbortController();
  readonly #interrupted: AbortSignal;

  constructor(plan: Plan, interrupted: AbortSignal) {
    this.plan = plan;
    this.#interrupted = interrupted;
  }

  get problems(): string[] {
    return [...this.#problems].flatMap(([check, lines]) => [...lines].map((line) => `${check}: ${line}`));
  }

  print(line: string): void {
    const seconds = Math.round((Date.now() - this.startedAtMs) / 1_000);
    process.stdout.write(`${String(seconds).padStart(5)} s  ${line}\n`);
  }

  /** Records a problem. The trial continues, so that one run shows all of its problems. */
  fail(check: string, problem: string): void {
    const lines = this.#problems.get(check) ?? new Set();
    if (lines.has(problem) || lines.size === PROBLEMS_PER_CHECK_MAX) return;
    lines.add(problem);
    this.#problems.set(check, lines);
    this.print(`FAILED ${check}: ${problem}`);
  }

  overlapsOutage(fromMs: number, untilMs = Date.now()): boolean {
    return untilMs >= this.killedAtMs && fromMs <= this.recoveredAtMs;
  }

  /** @throws if the condition does not hold within `timeoutMs`, or if the trial is interrupted. */
  async until(
    what: string,
    holds: () => boolean | Promise<boolean>,
    timeoutMs = this.plan.stepMsMax,
  ): Promise<void> {
    await until(what, holds, { timeoutMs, intervalMs: POLL_MS, signal: this.#interrupted });
  }

  /** Repeats `step` until {@link stopLoops}. An exception is a problem of the check. */
  repeat(check: string, pauseMs: number, step: () => unknown): void {
    const { signal } = this.#stopped;
    const loop = async (): Promise<void> => {
      while (!signal.aborted) {
        await this.attempt(check, step);
        await sleep(pauseMs, undefined, { signal }).catch(() => undefined);
      }
    };
    this.#loops.push(loop());
  }

  /** Runs `step`, and records an exception as a problem of the check. */
  async attempt(check: string, step: () => unknown): Promise<void> {
    try {
      await step();
    } catch (error) {
      this.fail(check, inspect(error));
    }
  }

  async stopLoops(): Promise<void> {
    this.#stopped.abort();
    await Promise.all(this.#loops);
  }

  onEnd(cleanup: () => unknown): void {
    this.#cleanups.push(cleanup);
  }

  /** Runs the cleanups in reverse order. */
  async end(): Promise<void> {
    await this.stopLoops();
    for (const cleanup of this.#cleanups.toReversed()) await this.attempt('cleanup', cleanup);
  }
}
