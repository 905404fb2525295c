/**
 * Measures file system space so that a hung mount affects no other. A statfs call to a dead disk or server
 * blocks in the kernel, cannot be cancelled, and holds its thread.
 *
 * 1. A measurement waits at most {@link ANSWER_MAX_MS}, and omits mounts that have not responded by then.
 * 2. A mount has at most one query in flight.
 * 3. Queries use at most {@link THREADS_MAX} of Node's four pool threads, because DNS lookups need the pool
 *    too. While those are blocked, the other mounts are queried by `stat` subprocesses, at most
 *    {@link PROCESSES_MAX} at a time and once per {@link SUBPROCESS_INTERVAL_MS}.
 * 4. Network mounts always use subprocesses, because a thread blocked on a dead server can keep the process
 *    from exiting on any signal. Mounts slower than {@link QUICK_MS} use them until they are fast again,
 *    because two slow mounts on threads would starve the rest.
 * 5. A failure or hang is logged when it starts and ends. {@link SpaceMeter.problems} lists it meanwhile.
 */
import { toFault, type Clock, type Logger } from '@ringwatch/kernel';
import type { Mount, Space } from '../proc/mounts.ts';

export const ANSWER_MAX_MS = 200;
export const QUICK_MS = 50;
/** Includes starting the subprocess, which is slow on a busy machine. */
const PROCESS_ANSWER_MAX_MS = 500;
/** A busy machine causes shorter delays. */
const FAULT_AFTER_MS = 30_000;
/** A subprocess reports its error only as text. */
const INACCESSIBLE = /EACCES|EPERM|ENOENT|Permission denied|not permitted|No such file/;
export const THREADS_MAX = 2;
export const PROCESSES_MAX = 16;
export const SUBPROCESS_INTERVAL_MS = 10_000;

/** A query that may never complete. */
export interface SpaceQuery {
  readonly answer: Promise<Space>;
  /** Kills the query's subprocess. A thread cannot be stopped. */
  stop?(): void;
}

export interface SpaceMeterOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Queries a path on the thread pool. */
  readonly onThread: (path: string) => Promise<Space>;
  /** Queries a path in a subprocess. */
  readonly inSubprocess: (path: string) => SpaceQuery;
}

interface PendingQuery {
  readonly sinceMs: number;
  readonly onThread: boolean;
  readonly stop: () => void;
  /** True once the hang has been logged. */
  isHangLogged: boolean;
}

interface CachedResult {
  /** Undefined if the query failed. */
  readonly space: Space | undefined;
  readonly atMs: number;
  /** The query's latency. */
  readonly tookMs: number;
  /** The time until which this result is reused. */
  readonly untilMs: number;
}

export class SpaceMeter {
  readonly #options: SpaceMeterOptions;
  /** Queries in flight, by path. */
  readonly #pending = new Map<string, PendingQuery>();
  readonly #results = new Map<string, CachedResult>();
  /** The error of each mount whose last query failed. */
  readonly #failed = new Map<string, string>();
  /** The number of mounts skipped in the last measurement because no thread or subprocess was available. */
  #skipped = 0;
  #closed = false;

  constructor(options: SpaceMeterOptions) {
    this.#options = options;
  }

  /** Returns the space of the `mounts` that responded. It never rejects, and waits only briefly. */
  async measure(mounts: readonly Mount[]): Promise<readonly (readonly [Mount, Space])[]> {
    const startMs = this.#options.clock.monotonicMs();
    this.#pruneUnmounted(mounts);
    const due = mounts.map((mount) => mount.mountpoint).filter((path) => !this.#pending.has(path));
    const threads = THREADS_MAX - this.busyThreads;
    const served = new Set(mounts.filter((mount) => mount.served).map((mount) => mount.mountpoint));
    const isForThread = (path: string): boolean =>
      threads > 0 && !served.has(path) && (this.#results.get(path)?.tookMs ?? 0) <= QUICK_MS;
    this.#queryInSubprocesses(
      due.filter((path) => !isForThread(path)),
      startMs,
    );
    await this.#queryOnThreads(due.filter(isForThread), threads);
    this.#logHungMounts();
    return mounts.flatMap((mount) => {
      const { space, atMs = 0, untilMs = 0 } = this.#results.get(mount.mountpoint) ?? {};
      return space !== undefined && (atMs >= startMs || untilMs > startMs) ? [[mount, space] as const] : [];
    });
  }

  /** Returns a message for each hung or failed mount. */
  problems(): string[] {
    const silent = [...this.#pending].filter(([, { isHangLogged }]) => isHangLogged);
    const problems = silent.map(([path]) => `${path} does not answer`);
    for (const [path, why] of this.#failed) problems.push(`${path}: ${why}`);
    if (this.#skipped > 0)
      problems.push(`${this.#skipped} file systems are skipped until hung queries return`);
    return problems;
  }

  /** Whether a mount hangs or fails. Mounts of containers and other users are normally inaccessible. */
  get hasFault(): boolean {
    const nowMs = this.#options.clock.monotonicMs();
    const hangs = this.#count((query) => nowMs - query.sinceMs >= FAULT_AFTER_MS) > 0;
    return hangs || [...this.#failed.values()].some((cause) => !INACCESSIBLE.test(cause));
  }

  /** Whether the last query of the path failed or hangs. */
  isFailing(path: string): boolean {
    return this.#failed.has(path) || this.#pending.get(path)?.isHangLogged === true;
  }

  /** The number of pool threads that queries hold. */
  get busyThreads(): number {
    return this.#count((query) => query.onThread);
  }

  /** True while pool threads are blocked in the kernel, which prevents Node from exiting. */
  get stuck(): boolean {
    return this.busyThreads > 0;
  }

  /** Kills the running subprocesses. */
  close(): void {
    this.#closed = true;
    for (const { stop } of this.#pending.values()) stop();
  }

  /** Queries `paths` on a pool of `threads` workers until the deadline. */
  async #queryOnThreads(paths: string[], threads: number): Promise<void> {
    if (paths.length === 0) return;
    const { clock, onThread } = this.#options;
    let over = false;
    const lanes = Array.from({ length: threads }, async () => {
      for (let path = paths.shift(); path !== undefined; path = over ? undefined : paths.shift())
        await this.#query(path, true, { answer: onThread(path) });
    });
    await new Promise<void>((resolve) => {
      const cancel = clock.after(ANSWER_MAX_MS, resolve);
      void Promise.all(lanes).then(() => (cancel(), resolve()));
    });
    over = true;
  }

  #queryInSubprocesses(paths: readonly string[], nowMs: number): void {
    const due = paths.filter(
      (path) => (this.#results.get(path)?.untilMs ?? 0) - nowMs <= SUBPROCESS_INTERVAL_MS,
    );
    const capacity = PROCESSES_MAX - this.#count((query) => !query.onThread);
    this.#skipped = Math.max(0, due.length - capacity);
    for (const path of due.slice(0, capacity))
      void this.#query(path, false, this.#options.inSubprocess(path));
  }

  async #query(
    path: string,
    onThread: boolean,
    { answer, stop = () => undefined }: SpaceQuery,
  ): Promise<void> {
    const { clock, logger } = this.#options;
    const query: PendingQuery = { sinceMs: clock.monotonicMs(), onThread, stop, isHangLogged: false };
    this.#pending.set(path, query);
    const store = (space?: Space): void => {
      const atMs = clock.monotonicMs();
      const tookMs = atMs - query.sinceMs;
      const untilMs = onThread && tookMs <= QUICK_MS ? atMs : atMs + 2 * SUBPROCESS_INTERVAL_MS;
      this.#results.set(path, { space, atMs, tookMs, untilMs });
    };
    try {
      store(await answer);
      if (this.#failed.delete(path) || query.isHangLogged)
        logger.info({ mountpoint: path }, 'a file system answers again');
    } catch (error) {
      if (this.#closed) return;
      store();
      if (!this.#failed.has(path)) logger.warn({ mountpoint: path, error }, 'cannot measure a file system');
      this.#failed.set(path, toFault(error).detail);
    } finally {
      this.#pending.delete(path);
    }
  }

  #logHungMounts(): void {
    const { clock, logger } = this.#options;
    const nowMs = clock.monotonicMs();
    for (const [mountpoint, query] of this.#pending) {
      const hasCachedResult = (this.#results.get(mountpoint)?.untilMs ?? 0) > nowMs;
      const timeoutMs = query.onThread ? ANSWER_MAX_MS : PROCESS_ANSWER_MAX_MS;
      if (query.isHangLogged || hasCachedResult || nowMs - query.sinceMs < timeoutMs) continue;
      query.isHangLogged = true;
      logger.warn({ mountpoint }, 'a file system does not answer');
    }
  }

  /** Drops the results and errors of unmounted paths. A hung query still holds its thread. */
  #pruneUnmounted(mounts: readonly Mount[]): void {
    if (this.#results.size <= mounts.length) return;
    const present = new Set(mounts.map((mount) => mount.mountpoint));
    for (const known of [this.#results, this.#failed])
      for (const path of known.keys()) if (!present.has(path)) known.delete(path);
  }

  #count(which: (query: PendingQuery) => boolean): number {
    let count = 0;
    for (const query of this.#pending.values()) if (which(query)) count++;
    return count;
  }
}
