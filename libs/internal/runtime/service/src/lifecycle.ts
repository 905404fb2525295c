/**
 * Graceful shutdown. The stages run in order:
 *
 * - `stop-accepting`, then `drain`: a stage's tasks run concurrently. `drain` ends streams and finishes work
 *   in flight.
 * - `close`: tasks run sequentially in reverse order, because stores are opened before their users.
 *
 * 1. `/readyz` returns 503 before any task runs.
 * 2. A failed task is logged and sets exit code 1. The other tasks still run.
 * 3. At the deadline the process logs the unfinished tasks and exits with 1. If the main thread is blocked, a
 *    second thread kills the process shortly afterwards.
 * 4. Repeated signals are ignored, because a terminal and a parent often both deliver the same Ctrl-C.
 * 5. An uncaught exception or unhandled rejection is a bug. It is logged once, and the process exits with 1
 *    without draining, because its state may be corrupt.
 */
import {
  checkIntegers,
  sleep,
  startWatchdog,
  TIMER_MAX_MS,
  type Clock,
  type Logger,
} from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { endByForce } from './end-by-force.ts';
import type { Readiness } from './readiness.ts';

export const STAGES = ['stop-accepting', 'drain', 'close'] as const;
export type Stage = (typeof STAGES)[number];

export interface LifecycleOptions {
  readonly logger: Logger & { flush?(): Promise<void>; flushSync?(): void };
  readonly readiness: Readiness;
  /** Default: the system's. */
  readonly clock?: Clock;
  /** The time from the signal to a forced exit. Default: 20 s, which exceeds gRPC's 10 s grace period. */
  readonly deadlineMs?: number;
  /** The delay between failing `/readyz` and closing the listeners, for load balancers. Default: 0. */
  readonly noticeMs?: number;
  /** Default: `process.exit`. */
  readonly exit?: (code: number) => void;
}

interface Task {
  readonly name: string;
  readonly run: () => void | Promise<void>;
}

const TIMES = { max: TIMER_MAX_MS };
const DEADLINE_DEFAULT_MS = 20_000;
/** The time after the deadline at which the process is killed. */
const FORCE_AFTER_MS = 2_000;

export class Lifecycle {
  readonly #options: LifecycleOptions;
  readonly #clock: Clock;
  readonly #tasks: Record<Stage, Task[]> = { 'stop-accepting': [], drain: [], close: [] };
  readonly #running = new Set<string>();
  readonly #stopping = new AbortController();
  #ended: Promise<number> | undefined;
  #exited = false;

  /** @throws {Fault} `invalid_argument` for an invalid duration. */
  constructor(options: LifecycleOptions) {
    checkIntegers(options, { deadlineMs: TIMES, noticeMs: TIMES });
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
  }

  /** Aborts when shutdown starts. Pass it to every wait and loop. */
  get signal(): AbortSignal {
    return this.#stopping.signal;
  }

  get #deadlineMs(): number {
    return this.#options.deadlineMs ?? DEADLINE_DEFAULT_MS;
  }

  /** Registers a shutdown task. */
  on(stage: Stage, name: string, run: () => void | Promise<void>): void {
    this.#tasks[stage].push({ name, run });
  }

  /**
   * Installs handlers for SIGTERM, SIGINT and uncaught errors. The main program calls it once.
   * @returns a function that removes the handlers.
   */
  install(target: NodeJS.EventEmitter = process): () => void {
    const onSignal = (signal: unknown): void => {
      if (this.#ended === undefined) endByForce(this.#deadlineMs + FORCE_AFTER_MS);
      void this.shutdown(String(signal));
    };
    const onBug = (error: unknown): void => this.#crash(error);
    const listeners = {
      SIGTERM: onSignal,
      SIGINT: onSignal,
      uncaughtException: onBug,
      unhandledRejection: onBug,
    };
    for (const [event, listener] of Object.entries(listeners)) target.on(event, listener);
    return () => {
      for (const [event, listener] of Object.entries(listeners)) target.off(event, listener);
    };
  }

  /** Shuts down gracefully and resolves with the exit code. It is idempotent. */
  shutdown(reason: string, exitCode = 0): Promise<number> {
    this.#ended ??= this.#end(reason, exitCode);
    return this.#ended;
  }

  async #end(reason: string, exitCode: number): Promise<number> {
    const { logger, readiness, noticeMs = 0 } = this.#options;
    const deadlineMs = this.#deadlineMs;
    readiness.startDraining();
    logger.info({ reason }, 'shutting down');
    this.#stopping.abort();
    const cancelDeadline = startWatchdog(this.#clock, deadlineMs, () => {
      logger.error({ running: [...this.#running], deadlineMs }, 'shutdown deadline passed');
      this.#exit(1);
    });
    if (noticeMs > 0) await sleep(this.#clock, noticeMs);
    let failed = 0;
    for (const stage of STAGES) failed += await this.#runStage(stage);
    cancelDeadline();
    const code = exitCode === 0 && failed > 0 ? 1 : exitCode;
    logger.info({ code }, 'stopped');
    await logger.flush?.();
    this.#exit(code);
    return code;
  }

  /** Runs a stage and returns the number of failed tasks. */
  async #runStage(stage: Stage): Promise<number> {
    const tasks = this.#tasks[stage];
    if (stage !== 'close') {
      const results = await Promise.all(tasks.map((task) => this.#runTask(stage, task)));
      return results.filter((ok) => !ok).length;
    }
    let failed = 0;
    for (const task of tasks.toReversed()) if (!(await this.#runTask(stage, task))) failed++;
    return failed;
  }

  async #runTask(stage: Stage, { name, run }: Task): Promise<boolean> {
    const label = `${stage}: ${name}`;
    this.#running.add(label);
    try {
      await run();
      return true;
    } catch (error) {
      this.#options.logger.error({ error, stage, task: name }, 'shutdown task failed');
      return false;
    } finally {
      this.#running.delete(label);
    }
  }

  #crash(error: unknown): void {
    if (this.#exited) return;
    this.#options.logger.error({ error }, 'uncaught: this is a bug');
    this.#exit(1);
  }

  #exit(code: number): void {
    if (this.#exited) return;
    this.#exited = true;
    this.#options.logger.flushSync?.();
    (this.#options.exit ?? process.exit)(code);
  }
}
