/**
 * A model test that looks for incorrect summaries. Reports are written late and repeatedly, while several
 * builders, some of which are killed, and several readers run concurrently.
 *
 * 1. An existing summary covers every report that was acknowledged before the read.
 * 2. Eventually every window has a summary, and every hour matches its windows.
 */
import { randomBelow, type Random } from '@ringwatch/kernel';
import {
  joinSummaries,
  MetricSelection,
  STATS,
  summaryOf,
  type Report,
  type Summary,
} from '@ringwatch/metrics';
import { reportOf } from '@ringwatch/metrics/fake';
import { Summaries, type MetricsStore, type SummariesOptions, type SummaryValues } from '../index.ts';

const WINDOW_SECONDS = 1_200;
const HOURS = 2;
const HOSTS = 3;
const WRITES = 40;
const ALL = new MetricSelection([]);
const LIFETIME_MS = 30 * 86_400_000;

export interface SummariesModelOptions extends Pick<SummariesOptions, 'clock' | 'values'> {
  readonly store: MetricsStore;
  readonly random: Random;
  readonly partition: number;
  /** The prefix of all host names. */
  readonly prefix: string;
}

class Killed extends Error {}

/** @throws {Error} if a summary omits a report. */
export async function checkSummaries(options: SummariesModelOptions): Promise<void> {
  await new SummariesModel(options).run();
}

class SummariesModel {
  readonly #options: SummariesModelOptions;
  readonly #start: number;
  readonly #hostIds: readonly string[];
  /** The acknowledged reports, by host and timestamp. */
  readonly #known = new Map<string, Report>();
  readonly #windows: readonly number[];
  #isOver = false;

  constructor(options: SummariesModelOptions) {
    this.#options = options;
    const nowSeconds = options.clock.nowMs() / 1_000;
    this.#start = Math.floor(nowSeconds / 3_600 - HOURS) * 3_600;
    this.#hostIds = Array.from({ length: HOSTS }, (_, i) => `${options.prefix}-${i}`);
    const windows = (HOURS * 3_600) / WINDOW_SECONDS;
    this.#windows = Array.from({ length: windows }, (_, i) => this.#start + i * WINDOW_SECONDS);
  }

  async run(): Promise<void> {
    const end = (): boolean => (this.#isOver = true);
    await Promise.all(
      [this.#makeAll(), this.#makeAll(), this.#readAll(), this.#writeAll()].map((work) => work.finally(end)),
    );
    const summaries = this.#summaries(this.#options.values);
    await this.#makeMissing(summaries);
    if (!(await this.#makeMissing(summaries))) throw new Error('summaries are missing although all is over');
    await this.#check(summaries, true);
    await this.#checkHours(summaries, true);
  }

  #summaries(values: SummaryValues): Summaries {
    const { store, clock, partition } = this.#options;
    return new Summaries({ partition, log: 'log', values, store, clock, windowSeconds: WINDOW_SECONDS });
  }

  /** Builds the missing summaries as a broker does. @returns whether none is missing. */
  async #makeMissing(summaries: Summaries): Promise<boolean> {
    let isMade = true;
    for (const window of await summaries.missing(this.#windows)) {
      const hostIds = (): readonly string[] => this.#hostIds;
      const made = { window, hostIds, index: 1, lifetimeMs: LIFETIME_MS };
      isMade = (await summaries.make(made)) && isMade;
    }
    const hours = this.#windows.filter((window) => window % 3_600 === 0);
    for (const hour of await summaries.missingHours(hours)) {
      const made = { hour, isKnown: () => true, lifetimeMs: LIFETIME_MS };
      isMade = (await summaries.makeHour(made)) && isMade;
    }
    return isMade;
  }

  async #writeAll(): Promise<void> {
    const { random, store, values } = this.#options;
    const summaries = this.#summaries(values);
    for (let i = 0; i < WRITES; i++) {
      const reports = Array.from({ length: 1 + randomBelow(random, 3) }, () => this.#newReport());
      await store.write(reports, { retentionMs: LIFETIME_MS });
      await this.#pause();
      await summaries.changed(reports);
      for (const report of reports) {
        const key = `${report.hostId} ${report.timestamp}`;
        if (!this.#known.has(key)) this.#known.set(key, report);
      }
      await this.#pause();
    }
  }

  #newReport(): Report {
    const { random } = this.#options;
    const hostId = this.#hostIds[randomBelow(random, HOSTS)] as string;
    const timestamp = this.#start + randomBelow(random, HOURS * 3_600);
    // The content depends only on the timestamp, so a repeated report is a duplicate.
    return reportOf(hostId, timestamp, { load1: timestamp % 7, n_total: timestamp - this.#start });
  }

  /** Builds missing summaries, and is killed at random. */
  async #makeAll(): Promise<void> {
    while (!this.#isOver) {
      const summaries = this.#summaries(this.#mortal());
      try {
        await this.#makeMissing(summaries);
      } catch (error) {
        if (!(error instanceof Killed) && !/corrupt|damaged/.test(String(error))) throw error;
      }
      await this.#pause();
    }
  }

  /** Returns storage that simulates a crash between two random steps. */
  #mortal(): SummaryValues {
    const { values, random } = this.#options;
    let left = randomBelow(random, 60);
    const step = async (): Promise<void> => {
      await this.#pause();
      if (left-- === 0) throw new Killed();
    };
    return {
      read: (asked) => step().then(() => values.read(asked)),
      write: (written) => step().then(() => values.write(written)),
      remove: (places) => step().then(() => values.remove(places)),
      schema: (hash) => values.schema(hash),
      keepSchemas: (schemas, lifetimeMs) => values.keepSchemas(schemas, lifetimeMs),
    };
  }

  async #readAll(): Promise<void> {
    const summaries = this.#summaries(this.#options.values);
    while (!this.#isOver) {
      await this.#check(summaries, false);
      await this.#checkHours(summaries, false);
      await this.#pause();
    }
  }

  async #check(summaries: Summaries, isAll: boolean): Promise<void> {
    const known = [...this.#known.values()];
    const found = await summaries.read(this.#windows, ALL);
    for (const [i, tables] of found.entries()) {
      const window = this.#windows[i] as number;
      if (tables === undefined) {
        if (isAll) throw new Error(`window ${window} has no summary`);
        continue;
      }
      const counts = new Map(
        tables.flatMap(({ hostIds, stats }) =>
          hostIds.map((hostId, row) => [hostId, stats[0]?.[row * STATS] ?? 0]),
        ),
      );
      for (const hostId of this.#hostIds) {
        const wanted = this.#summaryOf(known, hostId, window, WINDOW_SECONDS)?.reports ?? 0;
        const count = counts.get(hostId) ?? 0;
        if (count < wanted || (isAll && count !== wanted))
          throw new Error(`window ${window} counts ${count} reports of ${hostId}, expected ${wanted}`);
      }
    }
  }

  async #checkHours(summaries: Summaries, isAll: boolean): Promise<void> {
    const known = [...this.#known.values()];
    const hours = this.#windows.filter((window) => window % 3_600 === 0);
    const lacking = await summaries.missingHours(hours);
    if (isAll && lacking.length > 0) throw new Error('an hour is missing');
    for (const hostId of this.#hostIds) {
      const found = await summaries.hours(hostId, this.#start, this.#start + HOURS * 3_600, ALL);
      for (const hour of hours.filter((one) => !lacking.includes(one))) {
        const row = found.find(({ start }) => start === hour);
        const windows = this.#windows.filter((window) => window >= hour && window < hour + 3_600);
        const parts = windows.flatMap(
          (window) => this.#summaryOf(known, hostId, window, WINDOW_SECONDS) ?? [],
        );
        const wanted = parts.length === 0 ? undefined : parts.reduce(joinSummaries);
        const isLess = (row?.reports ?? 0) < (wanted?.reports ?? 0);
        if (isLess || (isAll && String(row?.stats) !== String(wanted?.stats)))
          throw new Error(`hour ${hour} of ${hostId} is ${String(row?.stats)}, not ${String(wanted?.stats)}`);
      }
    }
  }

  #summaryOf(known: readonly Report[], hostId: string, start: number, seconds: number): Summary | undefined {
    const own = known.filter(
      (one) => one.hostId === hostId && one.timestamp >= start && one.timestamp < start + seconds,
    );
    return summaryOf(own.sort((a, b) => a.timestamp - b.timestamp));
  }

  async #pause(): Promise<void> {
    for (let turns = randomBelow(this.#options.random, 30); turns > 0; turns--) await Promise.resolve();
    // Let the store's pending I/O run.
    await new Promise((resolve) => setImmediate(resolve));
  }
}
