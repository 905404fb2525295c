/**
 * Scrapes one target at its interval.
 *
 * 1. The offset within the interval depends only on the target's labels. That spreads the load, keeps the
 *    schedule across restarts, and gives two agents with the same target the same timestamps.
 * 2. Scrapes never overlap. A scrape that starts on time has its scheduled timestamp, which compresses well.
 * 3. A scrape that is in flight when the loop stops yields nothing.
 * 4. A removed target gets its markers after two missed scrapes, dated at the first. A target that returns or
 *    moves to another agent therefore has no gap: the first value of a timestamp wins.
 * 5. A check that fails is a successful scrape, as with blackbox exporter. Only its listed health is `down`.
 */
import { crc32 } from 'node:zlib';
import { sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { LINE_LENGTH_MAX } from './exposition.ts';
import { fetchExposition, type FetchOptions } from './fetch-exposition.ts';
import { requestFault } from './http-client.ts';
import {
  describeTarget,
  type ActiveTarget,
  type LastScrape,
  type TargetHealth,
} from './listing/target-report.ts';
import type { Exposition, ParsedResponse, SkipReason } from './parse-response.ts';
import { sampleLimitFault, TargetSeries, type Reading, type Scrape } from './target-series.ts';
import { redactUrl, type Target } from './target.ts';

export interface ScrapeOptions {
  /** Maximum size of a response, after decompression. */
  readonly bytesMax: number;
  /** Maximum samples in a response. */
  readonly samplesMax: number;
  /** Receives the samples of every scrape. It must not throw. */
  readonly onScrape: (scrape: Scrape, target: Target) => void;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Replaces the HTTP client. */
  readonly fetch?: typeof fetchExposition;
}

/** A scrape is on time if it starts within this share of the interval. */
const ON_TIME_RATIO = 0.01;
/** A target that keeps failing, or alternates between success and failure, is logged at this interval. */
const LOG_INTERVAL_MS = 600_000;
const SKIP_MESSAGES: Readonly<Record<SkipReason, string>> = {
  line_too_long: 'skipping a series whose line is too long; shorten its labels',
  conflicting_values: 'keeping only the first value of a repeated series; give each value its own labels',
  metadata_limit: 'skipping the metadata of further metrics; expose fewer metric names',
};

export class ScrapeLoop {
  /** Why the last scrape skipped data. */
  skipReasons: readonly SkipReason[] = [];
  health: TargetHealth = 'unknown';
  readonly #options: ScrapeOptions;
  readonly #series: TargetSeries;
  readonly #stop = new AbortController();
  readonly #onHealthChange: () => void;
  #target: Target;
  #last: LastScrape | undefined;
  #wait = new AbortController();
  #nextLogMs = Number.NEGATIVE_INFINITY;
  #isFailureLogged = false;
  readonly #loggedSkips = new Set<SkipReason>();
  /** `missedMs` is the time of the first scrape that the removal has cancelled. */
  #removal: { readonly onEnded: () => void; missedMs?: number } | undefined;

  constructor(target: Target, options: ScrapeOptions, onHealthChange: () => void) {
    this.#onHealthChange = onHealthChange;
    this.#target = target;
    this.#options = options;
    this.#series = new TargetSeries(target);
    void this.#run();
  }

  get isRemoved(): boolean {
    return this.#removal !== undefined;
  }

  describe(): ActiveTarget {
    return describeTarget(this.#target, this.health, this.#last);
  }

  /** Applies new settings, and cancels a removal. The labels must be unchanged, so the series continue. */
  update(target: Target): void {
    if (target.intervalMs !== this.#target.intervalMs) this.#wait.abort();
    this.#target = target;
    this.#removal = undefined;
  }

  /** Only a removed target gets staleness markers, so that other series continue after a restart. */
  stop(): void {
    this.#stop.abort();
    this.#wait.abort();
    if (this.#removal === undefined) return;
    const markers = this.#series.end(this.#removal.missedMs ?? Math.floor(this.#options.clock.nowMs()));
    if (markers !== undefined) this.#options.onScrape(markers, this.#target);
    this.#removal.onEnded();
  }

  /** See invariant 4. */
  remove(onEnded: () => void): void {
    this.#removal = { onEnded };
    if (this.health === 'unknown') this.stop();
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
      if (this.#removal?.missedMs !== undefined) return this.stop();
      if (this.#removal !== undefined) {
        this.#removal.missedMs = dueMs;
        continue;
      }
      const startMs = Math.floor(clock.nowMs());
      await this.#scrape(Math.abs(startMs - dueMs) <= intervalMs * ON_TIME_RATIO ? dueMs : startMs);
    }
  }

  async #scrape(timeMs: number): Promise<void> {
    const { bytesMax, samplesMax, onScrape, clock } = this.#options;
    const { signal } = this.#stop;
    const startMs = clock.monotonicMs();
    let reading: Reading | undefined;
    let failure: string | undefined;
    try {
      if (this.#target.failure !== undefined) throw requestFault(this.#target.failure);
      const { exposition, checkFailure } = await this.#request({ bytesMax, clock, signal });
      reading = await this.#series.read(exposition, timeMs, samplesMax, this.#target.policy);
      failure = sampleLimitFault(reading)?.detail ?? checkFailure;
    } catch (error) {
      failure = toFault(error).detail;
    }
    if (signal.aborted) return;
    const durationMs = clock.monotonicMs() - startMs;
    this.#last = { timeMs, durationMs, failure };
    this.#setHealth(failure);
    this.#recordSkips(reading?.series.skipped ?? {});
    onScrape(this.#series.commit(reading, timeMs, durationMs), this.#target);
  }

  async #request(options: FetchOptions): Promise<{ exposition: Exposition; checkFailure?: string }> {
    const { fetch = fetchExposition } = this.#options;
    const target = this.#target;
    if (target.check === undefined) return { exposition: await fetch(target, options) };
    const { runCheck } = await import('./checks/run-check.ts');
    return runCheck(target, target.check, options);
  }

  #recordSkips(skipped: ParsedResponse['skipped']): void {
    this.skipReasons = Object.keys(skipped) as SkipReason[];
    for (const reason of this.skipReasons) {
      if (this.#loggedSkips.has(reason)) continue;
      this.#loggedSkips.add(reason);
      const limit = reason === 'line_too_long' ? { lengthMax: LINE_LENGTH_MAX } : {};
      const fields = { url: redactUrl(this.#target.url), line: skipped[reason], ...limit };
      this.#options.logger.warn(fields, SKIP_MESSAGES[reason]);
    }
  }

  #setHealth(failure: string | undefined): void {
    const { clock, logger } = this.#options;
    const fields = { url: redactUrl(this.#target.url), job: this.#target.labels['job'] };
    const health = failure === undefined ? 'up' : 'down';
    const action = this.#target.check === undefined ? 'scrape' : 'check';
    if (health !== this.health) this.#onHealthChange();
    this.health = health;
    if (failure === undefined) {
      if (this.#isFailureLogged) logger.info(fields, `${action} succeeded again`);
      this.#isFailureLogged = false;
    } else if (clock.monotonicMs() >= this.#nextLogMs) {
      logger.warn({ ...fields, detail: failure }, `${action} failed`);
      this.#isFailureLogged = true;
      this.#nextLogMs = clock.monotonicMs() + LOG_INTERVAL_MS;
    }
  }
}
