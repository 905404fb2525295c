/**
 * Turns the successive responses of one target into samples, with Prometheus' rules for staleness.
 *
 * 1. A response is used whole or not at all.
 * 2. A series gets one staleness marker when a scrape lacks it, when a scrape fails, or when the target is
 *    removed. Samples with their own timestamps get no marker.
 * 3. Every scrape yields `up` and the `scrape_*` series. They take precedence over exposed series.
 * 4. If a response repeats a series without a timestamp, the first sample wins.
 */
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import { Fault } from '@ringwatch/kernel';
import { formatSeriesKey } from '@ringwatch/metrics';
import { HostSamples, type MetricMetadata } from '@ringwatch/samples';
import { parseExposition, parseSeries, type ExposedDescriptor, type ExpositionFormat } from './exposition.ts';
import { storedSeriesKey } from './series-labels.ts';
import type { Target } from './target.ts';

export interface Exposition {
  readonly text: string;
  readonly format: ExpositionFormat;
}

/** The samples of one scrape, or the staleness markers of a removed target. */
export interface Scrape {
  readonly samples: HostSamples;
  /** Empty unless the metadata has changed or is due to be repeated. */
  readonly metadata: readonly MetricMetadata[];
}

/** A parsed response. */
export interface Reading {
  readonly samples: HostSamples;
  /** The number of sample lines, including repeats. */
  readonly scraped: number;
  /** Series keys by their exposed text. */
  readonly keys: ReadonlyMap<string, string>;
  /** The keys of the series without their own timestamps. */
  readonly live: ReadonlySet<string>;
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
  #live: Reading['live'] = new Set();
  #metadata = { json: '[]', atMs: 0 };
  #lastMs: number | undefined;

  constructor(target: Pick<Target, 'labels' | 'hostId'>) {
    this.#target = target;
    this.#reportKeys = REPORT_METRICS.map((name) => formatSeriesKey(name, target.labels));
  }

  /** Parses a response without changing any state. @throws {Fault} if it is malformed or too large. */
  async read({ text, format }: Exposition, timeMs: number, samplesMax: number): Promise<Reading> {
    const samples = new HostSamples(this.#target.hostId);
    const [keys, live] = [new Map<string, string>(), new Set<string>()];
    const families = new Map<string, MetricMetadata>();
    let [type, lines, scraped] = ['unknown', 0, 0];
    for (const entry of parseExposition(text, format)) {
      if (++lines % LINES_PER_SLICE === 0) await yieldToEventLoop();
      if (entry.kind !== 'sample') {
        if (entry.kind === 'type') type = entry.text;
        describeFamily(families, entry);
        continue;
      }
      if (++scraped > samplesMax) throw tooManySamples(samplesMax);
      const key =
        this.#keys.get(entry.series) ??
        detach(storedSeriesKey(parseSeries(entry), type, this.#target.labels));
      keys.set(entry.series, key);
      if (this.#reportKeys.includes(key)) continue;
      if (entry.timeMs === undefined) {
        if (live.has(key)) continue;
        live.add(key);
      }
      samples.add(key, entry.timeMs ?? timeMs, entry.value);
    }
    return { samples, scraped, keys, live, families };
  }

  /** Completes a scrape. `reading` is undefined if the scrape failed. */
  commit(reading: Reading | undefined, timeMs: number, durationMs: number): Scrape {
    const samples = reading?.samples ?? new HostSamples(this.#target.hostId);
    this.#markStale(samples, reading?.live ?? new Set(), timeMs);
    let added = 0;
    if (reading !== undefined) {
      for (const series of reading.keys.keys()) if (!this.#keys.has(series)) added++;
      this.#keys = reading.keys;
    }
    const scraped = reading?.scraped ?? 0;
    const values = [Number(reading !== undefined), durationMs / 1_000, scraped, scraped, added];
    for (const [i, key] of this.#reportKeys.entries()) samples.add(key, timeMs, values[i] as number);
    this.#lastMs = timeMs;
    return { samples, metadata: reading === undefined ? [] : this.#dueMetadata(reading, timeMs) };
  }

  /** Returns the markers for a removed target, or undefined if it was never scraped. */
  end(nowMs: number): Scrape | undefined {
    if (this.#lastMs === undefined) return undefined;
    const timeMs = Math.max(nowMs, this.#lastMs + 1);
    const samples = new HostSamples(this.#target.hostId);
    this.#markStale(samples, new Set(), timeMs);
    for (const key of this.#reportKeys) samples.add(key, timeMs, Number.NaN, true);
    return { samples, metadata: [] };
  }

  #markStale(samples: HostSamples, live: ReadonlySet<string>, timeMs: number): void {
    for (const key of this.#live) if (!live.has(key)) samples.add(key, timeMs, Number.NaN, true);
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

/** Copies a string. A substring keeps its whole response in memory, and a key can outlive many scrapes. */
function detach(text: string): string {
  return Buffer.from(text).toString();
}

function tooManySamples(samplesMax: number): Fault {
  const remedy = 'expose fewer series or raise --scrape-samples-max';
  return new Fault('out_of_range', `the response has more than ${samplesMax} samples; ${remedy}`, {
    reason: 'scrape_too_large',
  });
}
