/**
 * Turns the successive responses of one target into samples, with Prometheus' rules for staleness.
 *
 * 1. A response is used whole or not at all, except that a line over the length limit is skipped.
 * 2. A series gets one staleness marker when a scrape lacks it, when a scrape fails, or when the target is
 *    removed. Samples with their own timestamps get no marker, unless the job asks for it.
 * 3. Every scrape yields `up` and the `scrape_*` series. They take precedence over exposed series.
 * 4. If a response repeats a series without a timestamp, the first sample wins.
 */
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import { Fault } from '@ringwatch/kernel';
import { formatSeriesKey } from '@ringwatch/metrics';
import { SampleBatch, type HostSamples, type MetricMetadata } from '@ringwatch/samples';
import { parseExposition, type ExposedDescriptor, type ExpositionFormat } from './exposition.ts';
import { storedSeriesOf, type StoredSeries } from './series-labels.ts';
import type { ScrapePolicy, Target } from './target.ts';

export interface Exposition {
  readonly text: string;
  readonly format: ExpositionFormat;
}

/** The samples of one scrape, or the staleness markers of a removed target. */
export interface Scrape {
  readonly hosts: readonly HostSamples[];
  /** Empty unless the metadata has changed or is due to be repeated. */
  readonly metadata: readonly MetricMetadata[];
}

/** A parsed response. */
export interface Reading {
  readonly samples: SampleBatch;
  /** The policy under which `keys` were derived. */
  readonly policy: ScrapePolicy | undefined;
  /** The number of sample lines, including repeats. */
  readonly scraped: number;
  /** The sample lines that relabelling kept. */
  readonly kept: number;
  /** The start of the first line that was skipped for its length. */
  readonly oversized: string | undefined;
  /** By exposed text. Null for a series that relabelling drops. */
  readonly keys: ReadonlyMap<string, StoredSeries | null>;
  /** The hosts of the series that need staleness markers, by key. */
  readonly live: ReadonlyMap<string, string>;
  readonly families: ReadonlyMap<string, MetricMetadata>;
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
/** Maximum metric families per target whose metadata is kept. */
const FAMILIES_MAX = 10_000;
/** The parser yields after this many lines, so that a large response does not delay timers. */
const LINES_PER_SLICE = 2_000;

export class TargetSeries {
  readonly #target: Pick<Target, 'labels' | 'hostId'>;
  readonly #reportKeys: readonly string[];
  #keys: Reading['keys'] = new Map();
  #live: Reading['live'] = new Map();
  #policy: ScrapePolicy | undefined;
  #metadata = { json: '[]', atMs: 0 };
  #lastMs: number | undefined;

  constructor(target: Pick<Target, 'labels' | 'hostId'>) {
    this.#target = target;
    this.#reportKeys = REPORT_METRICS.map((name) => formatSeriesKey(name, target.labels));
  }

  /** Parses a response without changing any state. @throws {Fault} if it is malformed or too large. */
  async read(
    { text, format }: Exposition,
    timeMs: number,
    samplesMax: number,
    policy?: ScrapePolicy,
  ): Promise<Reading> {
    const samples = new SampleBatch();
    const target = { labels: this.#target.labels, ...(policy && { policy }) };
    const known = policy === this.#policy ? this.#keys : undefined;
    const keys = new Map<string, StoredSeries | null>();
    const live = new Map<string, string>();
    const families = new Map<string, MetricMetadata>();
    let type = 'unknown';
    let lines = 0;
    let scraped = 0;
    let kept = 0;
    let oversized: string | undefined;
    for (const entry of parseExposition(text, format)) {
      lines++;
      if (lines % LINES_PER_SLICE === 0) await yieldToEventLoop();
      if (entry.kind === 'oversized') {
        oversized ??= entry.excerpt;
        continue;
      }
      if (entry.kind !== 'sample') {
        if (entry.kind === 'type') type = entry.text;
        describeFamily(families, entry);
        continue;
      }
      scraped++;
      if (scraped > samplesMax) throw tooManySamples(samplesMax, '--scrape-samples-max');
      let series = known?.get(entry.series);
      if (series === undefined) series = storedSeriesOf(entry, type, target) ?? null;
      keys.set(entry.series, series);
      if (series === null) continue;
      kept++;
      const { key, hostId } = series;
      const ownMs = policy?.honorsTimestamps === false ? undefined : entry.timeMs;
      if (this.#reportKeys.includes(key) || (ownMs === undefined && live.has(key))) continue;
      if (ownMs === undefined || policy?.tracksTimestampsStaleness === true) live.set(key, hostId);
      samples.of(hostId).add(key, ownMs ?? timeMs, entry.value);
    }
    return { samples, policy, scraped, kept, oversized, keys, live, families };
  }

  /** Completes a scrape. `parsed` is undefined if there is no valid response. */
  commit(parsed: Reading | undefined, timeMs: number, durationMs: number): Scrape {
    // A response over its limit still has its counts, which show the limit that it needs.
    const reading = parsed && sampleLimitFault(parsed) === undefined ? parsed : undefined;
    const samples = reading?.samples ?? new SampleBatch();
    this.#markStale(samples, reading?.live ?? new Map(), timeMs);
    let added = 0;
    if (reading !== undefined) {
      for (const [text, series] of reading.keys) if (series !== null && !this.#keys.has(text)) added++;
      this.#policy = reading.policy;
      this.#keys = reading.keys;
    }
    const { scraped = 0, kept = 0 } = parsed ?? {};
    const own = samples.of(this.#target.hostId);
    const values = [Number(reading !== undefined), durationMs / 1_000, scraped, kept, added];
    for (const [i, key] of this.#reportKeys.entries()) own.add(key, timeMs, values[i] as number);
    this.#lastMs = timeMs;
    return {
      hosts: samples.hosts,
      metadata: reading === undefined ? [] : this.#dueMetadata(reading, timeMs),
    };
  }

  /** Returns the markers for a removed target, or undefined if it was never scraped. */
  end(nowMs: number): Scrape | undefined {
    if (this.#lastMs === undefined) return undefined;
    const timeMs = Math.max(nowMs, this.#lastMs + 1);
    const samples = new SampleBatch();
    this.#markStale(samples, new Map(), timeMs);
    for (const key of this.#reportKeys) samples.of(this.#target.hostId).add(key, timeMs, Number.NaN, true);
    return { hosts: samples.hosts, metadata: [] };
  }

  #markStale(samples: SampleBatch, live: Reading['live'], timeMs: number): void {
    for (const [key, hostId] of this.#live)
      if (!live.has(key)) samples.of(hostId).add(key, timeMs, Number.NaN, true);
    this.#live = live;
  }

  #dueMetadata({ families }: Reading, timeMs: number): readonly MetricMetadata[] {
    const metadata = [...families.values()];
    const json = JSON.stringify(metadata);
    const { json: previous, atMs } = this.#metadata;
    if (json === previous && Math.abs(timeMs - atMs) < METADATA_INTERVAL_MS) return [];
    this.#metadata = { json, atMs: timeMs };
    return metadata;
  }
}

function describeFamily(
  families: Map<string, MetricMetadata>,
  { kind, name, text }: ExposedDescriptor,
): void {
  const known = families.get(name);
  if (known === undefined && families.size >= FAMILIES_MAX) return;
  families.set(name, { ...(known ?? { name, type: 'unknown', help: '', unit: '' }), [kind]: text });
}

export function sampleLimitFault({ kept, policy }: Reading): Fault | undefined {
  const limit = policy?.limits.sample_limit ?? Infinity;
  return kept > limit ? tooManySamples(limit, 'sample_limit') : undefined;
}

function tooManySamples(samplesMax: number, setting: string): Fault {
  const remedy = `expose fewer series or raise ${setting}`;
  return new Fault('out_of_range', `the response has more than ${samplesMax} samples; ${remedy}`, {
    reason: 'scrape_too_large',
  });
}
