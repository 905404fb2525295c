/**
 * Turns the successive responses of one target into samples, with Prometheus' rules for staleness.
 *
 * 1. A series gets one staleness marker when a scrape lacks it, when a scrape fails, or when the target is
 *    removed. Samples with their own timestamps get no marker, unless the job asks for it.
 * 2. Every scrape yields `up` and the `scrape_*` series. They take precedence over exposed series.
 */
import type { Fault } from '@ringwatch/kernel';
import { formatSeriesKey } from '@ringwatch/metrics';
import {
  groupSamples,
  listKeys,
  type ListedBatch,
  type ListedSamples,
  type ListSpan,
  type MetricMetadata,
} from '@ringwatch/samples';
import { parseResponse, tooManySamples, type Exposition } from './parse-response.ts';
import { countStored, numbersOf, ResponseSeries } from './response-series.ts';
import type { ScrapePolicy, Target } from './target.ts';

/**
 * The samples of one scrape, or the staleness markers of a removed target. The metadata is empty unless it
 * has changed or is due to be repeated.
 */
export type Scrape = ListedBatch;

/** A response that was read. */
export interface Reading {
  readonly series: ResponseSeries;
  readonly groups: readonly ListedSamples[];
}

const REPORT_METRICS = [
  'up',
  'scrape_duration_seconds',
  'scrape_samples_scraped',
  'scrape_samples_post_metric_relabeling',
  'scrape_series_added',
];
/** Unchanged metadata is repeated at this interval, in case the first copy was dropped. */
export const METADATA_INTERVAL_MS = 600_000;

export class TargetSeries {
  readonly #labels: Target['labels'];
  readonly #reportKeys: readonly string[];
  readonly #reportLists: readonly ListSpan[];
  /** Of the last parsed response, with the number of its series that `#stored` lacks. */
  #parsed: { readonly series: ResponseSeries; readonly added: number } | undefined;
  /** Of the last successful scrape. */
  #stored: ResponseSeries | undefined;
  /** False once the series of `#stored` have their markers. */
  #isLive = false;
  #metadataSentMs = 0;
  #lastMs: number | undefined;

  constructor({ labels }: Pick<Target, 'labels'>) {
    this.#labels = labels;
    this.#reportKeys = REPORT_METRICS.map((name) => formatSeriesKey(name, labels));
    this.#reportLists = listKeys(this.#reportKeys);
  }

  /** Reads a response, which takes effect with `commit`. @throws {Fault} if it is malformed or too large. */
  async read(
    exposition: Exposition,
    timeMs: number,
    samplesMax: number,
    policy?: ScrapePolicy,
  ): Promise<Reading> {
    const last = this.#parsed?.series;
    const earlier = last?.policy === policy ? last : undefined;
    const numbers = earlier && earlier.scraped <= samplesMax ? earlier.match(exposition) : undefined;
    if (earlier && numbers) return { series: earlier, groups: earlier.toSamples(numbers, timeMs) };
    const target = { labels: this.#labels, ...(policy && { policy }) };
    const options = { target, samplesMax, known: earlier?.keysByText, reserved: this.#reportKeys };
    const parsed = await parseResponse(exposition, options);
    const series = new ResponseSeries(exposition, parsed, policy, last);
    const added = this.#stored?.countAdded(parsed.keysByText) ?? countStored(parsed.keysByText);
    this.#parsed = { series, added };
    return { series, groups: series.toSamples(numbersOf(parsed.exposed), timeMs) };
  }

  /** Completes a scrape. `read` is undefined if there is no valid response. */
  commit(read: Reading | undefined, timeMs: number, durationMs: number): Scrape {
    // A response over its limit still has its counts, which show the limit that it needs.
    const { series, groups = [] } = read && sampleLimitFault(read) === undefined ? read : {};
    const { scraped = 0, kept = 0 } = read?.series ?? {};
    const added = series === undefined || series === this.#stored ? 0 : (this.#parsed?.added ?? 0);
    const report = Float64Array.of(Number(series !== undefined), durationMs / 1_000, scraped, kept, added);
    const markers = this.#markEnded(series, timeMs);
    const metadata = series === undefined ? [] : this.#dueMetadata(series, timeMs);
    this.#stored = series ?? this.#stored;
    this.#lastMs = timeMs;
    return { groups: [...groups, ...markers, ...groupSamples(this.#reportLists, timeMs, report)], metadata };
  }

  /** Returns the markers for a removed target, or undefined if it was never scraped. */
  end(nowMs: number): Scrape | undefined {
    if (this.#lastMs === undefined) return undefined;
    const timeMs = Math.max(nowMs, this.#lastMs + 1);
    return {
      groups: [...this.#markEnded(undefined, timeMs), ...groupSamples(this.#reportLists, timeMs)],
      metadata: [],
    };
  }

  /** Returns the markers of the live series that `next` lacks. */
  #markEnded(next: ResponseSeries | undefined, timeMs: number): ListedSamples[] {
    const live = this.#isLive ? this.#stored : undefined;
    this.#isLive = next !== undefined;
    if (live === undefined || live === next) return [];
    const continued = next?.listTrackedKeys();
    const ended = [...live.listTrackedKeys()].filter((key) => continued?.has(key) !== true);
    return groupSamples(listKeys(ended), timeMs);
  }

  #dueMetadata(series: ResponseSeries, timeMs: number): readonly MetricMetadata[] {
    const isSame = series === this.#stored || this.#stored?.metadata.equals(series.metadata) === true;
    if (isSame && Math.abs(timeMs - this.#metadataSentMs) < METADATA_INTERVAL_MS) return [];
    this.#metadataSentMs = timeMs;
    return series.readMetadata();
  }
}

export function sampleLimitFault({ series: { kept, policy } }: Reading): Fault | undefined {
  const limit = policy?.limits.sample_limit ?? Infinity;
  return kept > limit ? tooManySamples(limit, 'sample_limit') : undefined;
}
