/**
 * Reads the slow sources in the background, so that frequent reports never wait for them.
 *
 * 1. A report repeats the latest reading of each source. A source has at most one read in flight.
 * 2. A source whose reads are expensive is read less often, down to once per {@link PERIOD_MAX_MS}.
 * 3. A source that fails, or does not respond within {@link HANG_MS}, has no values. The failure is logged
 *    once, and {@link SourcePoller.problems} lists it until it clears.
 * 4. A blocked read holds one of Node's four pool threads. No read starts while {@link BUSY_THREADS_MAX} are
 *    in use, so that one remains for DNS lookups.
 */
import { sleep, type Clock, type Logger } from '@ringwatch/kernel';
import { NO_READING, type Reading, type SlowSource } from './extra-source.ts';

export const HANG_MS = 30_000;
export const PERIOD_MAX_MS = 60_000;
const BUSY_THREADS_MAX = 3;
/** The pause after a read lasts at least this multiple of the read's cost. */
const PAUSE_FACTOR = 50;
/** A read may start this early, so that the jitter of a report does not postpone it to the next one. */
const EARLY_MS = 500;
/** The longest wait of {@link SourcePoller.refresh}. */
export const REFRESH_MS = 1_000;
/** The longest wait for the first readings, after which the other sources are reported without them. */
export const WARM_UP_MS = 5_000;

interface Polled {
  readonly name: string;
  readonly source: SlowSource;
  /** Undefined until the first read ends. */
  reading?: Reading;
  /** The start of the read in flight. */
  sinceMs?: number | undefined;
  /** Resolves when the latest read has ended. */
  done?: Promise<void>;
  dueMs: number;
  /** Whether the last two readings have values. The first reading of a source has no rates. */
  isWhole?: boolean;
  problem?: string | undefined;
}

export class SourcePoller {
  readonly #polled: readonly Polled[];
  readonly #clock: Clock;
  readonly #logger: Logger;
  #firstPollMs: number | undefined;
  #isStopped = false;

  constructor(sources: Readonly<Record<string, SlowSource>>, clock: Clock, logger: Logger) {
    const dueMs = Number.NEGATIVE_INFINITY;
    this.#polled = Object.entries(sources).map(([name, source]) => ({ name, source, dueMs }));
    this.#clock = clock;
    this.#logger = logger;
  }

  /** The number of reads in flight. */
  get inFlight(): number {
    return this.#polled.filter(({ sinceMs }) => sinceMs !== undefined).length;
  }

  /** Starts no further reads, and resolves when those in flight have ended. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#polled.map(async ({ done }) => done));
  }

  /**
   * Starts the reads that are due, and returns the latest readings. It returns undefined while first readings
   * are outstanding, so that the series of all sources enter the schema together.
   * @param blockedThreads the pool threads that other code holds.
   */
  poll(blockedThreads: number): readonly Reading[] | undefined {
    const nowMs = this.#clock.monotonicMs();
    this.#firstPollMs ??= nowMs;
    for (const each of this.#polled)
      if (each.sinceMs !== undefined && nowMs - each.sinceMs >= HANG_MS)
        this.#fail(each, `no response within ${HANG_MS / 1_000} s`);
    this.#startDue(blockedThreads);
    const isWarm = this.#polled.every(({ reading }) => reading !== undefined);
    if (!isWarm && nowMs - this.#firstPollMs < WARM_UP_MS) return undefined;
    return this.#polled.map(({ reading }) => reading ?? NO_READING);
  }

  /** Starts the reads that are due, and waits briefly for them. */
  async refresh(blockedThreads: number): Promise<void> {
    const startMs = this.#clock.monotonicMs();
    const finished = new AbortController();
    const timeout = sleep(this.#clock, REFRESH_MS, finished.signal);
    this.#startDue(blockedThreads);
    await Promise.race([timeout, this.#awaitReads(startMs)]);
    finished.abort();
  }

  /** Waits for the reads that start from `startMs` on. The end of one read may start another. */
  async #awaitReads(startMs: number): Promise<void> {
    for (let left = this.#polled.length; left > 0; left--) {
      const started = this.#polled.find(({ sinceMs = -Infinity }) => sinceMs >= startMs);
      await started?.done;
    }
  }

  readingOf(source: string): Reading | undefined {
    return this.#polled.find(({ name }) => name === source)?.reading;
  }

  /** Returns the names of the sources whose reading has values. */
  listRead(): string[] {
    return this.#polled.filter(hasValues).map(({ name }) => name);
  }

  /** Returns the names of the sources whose reading has all their series. */
  listWhole(): string[] {
    return this.#polled.filter(({ isWhole }) => isWhole).map(({ name }) => name);
  }

  problems(): string[] {
    return this.#polled.flatMap(({ name, problem, reading }) =>
      problem === undefined ? (reading?.problems ?? []) : `cannot read ${name}: ${problem}`,
    );
  }

  #startDue(blockedThreads: number): void {
    const nowMs = this.#clock.monotonicMs();
    for (const each of this.#polled) {
      if (this.#isStopped || each.sinceMs !== undefined || nowMs < each.dueMs) continue;
      if (this.inFlight + blockedThreads < BUSY_THREADS_MAX)
        each.done = this.#read(each, nowMs).then(() => this.#startDue(blockedThreads));
      else if (each.reading !== undefined && nowMs - each.dueMs >= HANG_MS + PERIOD_MAX_MS)
        this.#fail(each, 'other sources block all threads');
    }
  }

  async #read(polled: Polled, startMs: number): Promise<void> {
    // The first read competes with the start of the process, so its duration says little about its cost.
    const factor = polled.reading === undefined ? 0 : PAUSE_FACTOR;
    const cpuAtStart = process.cpuUsage();
    polled.sinceMs = startMs;
    try {
      const reading = await polled.source.read();
      polled.isWhole = hasValues(polled) && hasValues({ reading });
      polled.reading = reading;
      polled.problem = undefined;
    } catch (error) {
      this.#fail(polled, error instanceof Error ? error.message : String(error));
    }
    const nowMs = this.#clock.monotonicMs();
    const { user, system } = process.cpuUsage(cpuAtStart);
    const costMs = Math.min(nowMs - startMs, polled.source.isCpuBound ? (user + system) / 1_000 : Infinity);
    const pauseMs = Math.min(PERIOD_MAX_MS, costMs * factor);
    polled.dueMs = Math.max(startMs + polled.source.periodMs - EARLY_MS, nowMs + pauseMs);
    polled.sinceMs = undefined;
  }

  #fail(polled: Polled, problem: string): void {
    if (polled.problem === undefined)
      this.#logger.warn({ source: polled.name, problem }, 'cannot read a source of metrics');
    polled.problem = problem;
    polled.reading = NO_READING;
    polled.isWhole = false;
  }
}

/** A source also yields no values when its files have vanished. */
function hasValues({ reading = NO_READING }: Pick<Polled, 'reading'>): boolean {
  return reading.values.size > 0;
}
