/**
 * Scrapes one target at its interval.
 *
 * 1. The offset within the interval depends only on the target's labels. That spreads the load, keeps the
 *    schedule across restarts, and gives two agents with the same target the same timestamps.
 * 2. Scrapes never overlap. A scrape that starts on time has its scheduled timestamp, which compresses well.
 * 3. A scrape that is in flight when the loop stops yields nothing.
 */
import { crc32 } from 'node:zlib';
import { sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { fetchExposition } from './fetch-exposition.ts';
import { TargetSeries, type Reading, type Scrape } from './target-series.ts';
import { redactUrl, type Target } from './target.ts';

export interface ScrapeOptions {
  /** Maximum size of a response, after decompression. */
  readonly bytesMax: number;
  /** Maximum samples in a response. */
  readonly samplesMax: number;
  /** Receives the samples of every scrape. It must not throw. */
  readonly onScrape: (scrape: Scrape) => void;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Replaces the HTTP client. */
  readonly fetch?: typeof fetchExposition;
}

export type TargetHealth = 'unknown' | 'up' | 'down';

/** A scrape is on time if it starts within this share of the interval. */
const ON_TIME_RATIO = 0.01;
/** A target that keeps failing, or alternates between success and failure, is logged at this interval. */
const LOG_INTERVAL_MS = 600_000;

export class ScrapeLoop {
  health: TargetHealth = 'unknown';
  readonly #options: ScrapeOptions;
  readonly #series: TargetSeries;
  readonly #stop = new AbortController();
  #target: Target;
  #wait = new AbortController();
  #nextLogMs = Number.NEGATIVE_INFINITY;
  #isFailureLogged = false;

  constructor(target: Target, options: ScrapeOptions) {
    this.#target = target;
    this.#options = options;
    this.#series = new TargetSeries(target);
    void this.#run();
  }

  /** Applies a new URL, interval or timeout. The labels must be unchanged, so the series continue. */
  update(target: Target): void {
    if (target.intervalMs !== this.#target.intervalMs) this.#wait.abort();
    this.#target = target;
  }

  /** Stops without staleness markers, so that the series continue after a restart. */
  stop(): void {
    this.#stop.abort();
    this.#wait.abort();
  }

  /** Stops and marks all series of the target as stale. */
  remove(): void {
    this.stop();
    const markers = this.#series.end(Math.floor(this.#options.clock.nowMs()));
    if (markers !== undefined) this.#options.onScrape(markers);
  }

  async #run(): Promise<void> {
    const { clock } = this.#options;
    let previousMs: number | undefined;
    while (!this.#stop.signal.aborted) {
      const { id, intervalMs } = this.#target;
      const nowMs = Math.floor(clock.nowMs());
      let dueMs = nowMs + intervalMs - ((nowMs + crc32(id)) % intervalMs);
      if (dueMs === previousMs) dueMs += intervalMs; // The previous timer fired early.
      this.#wait = new AbortController();
      await sleep(clock, dueMs - nowMs, this.#wait.signal);
      if (this.#wait.signal.aborted) continue;
      previousMs = dueMs;
      const startMs = Math.floor(clock.nowMs());
      await this.#scrape(Math.abs(startMs - dueMs) <= intervalMs * ON_TIME_RATIO ? dueMs : startMs);
    }
  }

  async #scrape(timeMs: number): Promise<void> {
    const { bytesMax, samplesMax, onScrape, clock, fetch = fetchExposition } = this.#options;
    const { signal } = this.#stop;
    const startMs = clock.monotonicMs();
    let reading: Reading | undefined;
    let failure: string | undefined;
    try {
      const exposition = await fetch(this.#target, { bytesMax, clock, signal });
      reading = await this.#series.read(exposition, timeMs, samplesMax);
    } catch (error) {
      failure = toFault(error).detail;
    }
    if (signal.aborted) return;
    this.#setHealth(failure);
    onScrape(this.#series.commit(reading, timeMs, clock.monotonicMs() - startMs));
  }

  #setHealth(failure: string | undefined): void {
    const { clock, logger } = this.#options;
    const fields = { url: redactUrl(this.#target.url), job: this.#target.labels['job'] };
    this.health = failure === undefined ? 'up' : 'down';
    if (failure === undefined) {
      if (this.#isFailureLogged) logger.info(fields, 'scrape succeeded again');
      this.#isFailureLogged = false;
    } else if (clock.monotonicMs() >= this.#nextLogMs) {
      logger.warn({ ...fields, detail: failure }, 'scrape failed');
      this.#isFailureLogged = true;
      this.#nextLogMs = clock.monotonicMs() + LOG_INTERVAL_MS;
    }
  }
}
