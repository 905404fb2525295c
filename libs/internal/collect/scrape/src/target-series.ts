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
import {
  excerpt,
  parseExposition,
  type ExposedDescriptor,
  type ExposedSample,
  type ExpositionFormat,
} from './exposition.ts';
import { ResponseLayout } from './response-layout.ts';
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

export type SkipReason = 'line_too_long' | 'conflicting_values' | 'metadata_limit';

/** A parsed response. */
export interface Reading {
  readonly samples: SampleBatch;
  /** The policy under which `keys` were derived. */
  readonly policy: ScrapePolicy | undefined;
  /** The number of sample lines, including repeats. */
  readonly scraped: number;
  /** The sample lines that relabelling kept. */
  readonly kept: number;
  /** An example of the data that was skipped for each reason. */
  readonly skipped: Readonly<Partial<Record<SkipReason, string>>>;
  /** By exposed text. Null for a series that relabelling drops. */
  readonly keys: ReadonlyMap<string, StoredSeries | null>;
  /** The hosts of the series that need staleness markers, by key. */
  readonly live: ReadonlyMap<string, string>;
  readonly families: ReadonlyMap<string, MetricMetadata>;
}

/** What a later response with the same layout shares with a parsed one. */
interface Parsed {
  readonly layout: ResponseLayout;
  readonly format: ExpositionFormat;
  readonly reading: Omit<Reading, 'samples'>;
  /** One element per sample line. Undefined for a sample that is not stored. */
  readonly stored: readonly (StoredSeries | undefined)[];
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
  #parsed: Parsed | undefined;
  #metadata: { families: Reading['families']; atMs: number } = { families: new Map(), atMs: 0 };
  #lastMs: number | undefined;

  constructor(target: Pick<Target, 'labels' | 'hostId'>) {
    this.#target = target;
    this.#reportKeys = REPORT_METRICS.map((name) => formatSeriesKey(name, target.labels));
  }

  /** Reads a response, which takes effect with `commit`. @throws {Fault} if it is malformed or too large. */
  async read(
    exposition: Exposition,
    timeMs: number,
    samplesMax: number,
    policy?: ScrapePolicy,
  ): Promise<Reading> {
    const parsed = this.#parsed;
    const applies =
      parsed?.format === exposition.format &&
      parsed.reading.policy === policy &&
      parsed.reading.scraped <= samplesMax;
    return (
      (applies ? readAgain(parsed, exposition.text, timeMs) : undefined) ??
      this.#parse(exposition, timeMs, samplesMax, policy)
    );
  }

  async #parse(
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
    const exposed: ExposedSample[] = [];
    const stored: (StoredSeries | undefined)[] = [];
    let type = 'unknown';
    let lines = 0;
    let scraped = 0;
    let kept = 0;
    const skipped: Partial<Record<SkipReason, string>> = {};
    const repeats: [key: string, value: number][] = [];
    for (const entry of parseExposition(text, format)) {
      lines++;
      if (lines % LINES_PER_SLICE === 0) await yieldToEventLoop();
      if (entry.kind === 'oversized') {
        skipped.line_too_long ??= entry.excerpt;
        continue;
      }
      if (entry.kind !== 'sample') {
        if (entry.kind === 'type') type = entry.text;
        if (!describeFamily(families, entry)) skipped.metadata_limit ??= excerpt(entry.name);
        continue;
      }
      scraped++;
      if (scraped > samplesMax)
        throw tooManySamples(samplesMax, '--scrape-samples-max (RINGWATCH_SCRAPE_SAMPLES_MAX)');
      exposed.push(entry);
      stored.push(undefined);
      let series = known?.get(entry.series);
      if (series === undefined) series = storedSeriesOf(entry, type, target) ?? null;
      keys.set(entry.series, series);
      if (series === null) continue;
      kept++;
      const { key, hostId } = series;
      const ownMs = policy?.honorsTimestamps === false ? undefined : entry.timeMs;
      if (this.#reportKeys.includes(key)) continue;
      if (ownMs === undefined && live.has(key)) {
        repeats.push([key, entry.value]);
        continue;
      }
      if (ownMs === undefined || policy?.tracksTimestampsStaleness === true) live.set(key, hostId);
      samples.of(hostId).add(key, ownMs ?? timeMs, entry.value);
      stored[scraped - 1] = series;
    }
    const conflict = findConflict(samples, repeats);
    if (conflict !== undefined) skipped.conflicting_values = excerpt(conflict);
    const reading = { policy, scraped, kept, skipped, keys, live, families };
    // Only the parser compares the values of repeats.
    const layout = repeats.length > 0 ? undefined : ResponseLayout.of(text, exposed);
    this.#parsed = layout && { layout, format, reading, stored };
    return { ...reading, samples };
  }

  /** Completes a scrape. `parsed` is undefined if there is no valid response. */
  commit(parsed: Reading | undefined, timeMs: number, durationMs: number): Scrape {
    // A response over its limit still has its counts, which show the limit that it needs.
    const reading = parsed && sampleLimitFault(parsed) === undefined ? parsed : undefined;
    const samples = reading?.samples ?? new SampleBatch();
    this.#markStale(samples, reading?.live ?? new Map(), timeMs);
    let added = 0;
    if (reading !== undefined && reading.keys !== this.#keys) {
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
    if (live === this.#live) return;
    for (const [key, hostId] of this.#live)
      if (!live.has(key)) samples.of(hostId).add(key, timeMs, Number.NaN, true);
    this.#live = live;
  }

  #dueMetadata({ families }: Reading, timeMs: number): readonly MetricMetadata[] {
    const { families: previous, atMs } = this.#metadata;
    const isSame = families === previous || JSON.stringify([...families]) === JSON.stringify([...previous]);
    const isDue = !isSame || Math.abs(timeMs - atMs) >= METADATA_INTERVAL_MS;
    this.#metadata = { families, atMs: isDue ? timeMs : atMs };
    return isDue ? [...families.values()] : [];
  }
}

function readAgain({ layout, reading, stored }: Parsed, text: string, timeMs: number): Reading | undefined {
  const values = layout.valuesOf(text);
  if (values === undefined) return undefined;
  const samples = new SampleBatch();
  for (let i = 0; i < stored.length; i++) {
    const series = stored[i];
    if (series !== undefined) samples.of(series.hostId).add(series.key, timeMs, values[i] as number);
  }
  return { ...reading, samples };
}

/** Returns the first repeated series whose value differs from the stored one. */
function findConflict({ hosts }: SampleBatch, repeats: readonly [string, number][]): string | undefined {
  if (repeats.length === 0) return undefined;
  const stored = new Map(
    hosts.flatMap(({ keys, values }) => keys.map((key, i) => [key, values[i]] as const)),
  );
  return repeats.find(([key, value]) => !Object.is(stored.get(key), value))?.[0];
}

/** Returns false if the family exceeds the limit. */
function describeFamily(
  families: Map<string, MetricMetadata>,
  { kind, name, text }: ExposedDescriptor,
): boolean {
  const known = families.get(name);
  if (known === undefined && families.size >= FAMILIES_MAX) return false;
  families.set(name, { ...(known ?? { name, type: 'unknown', help: '', unit: '' }), [kind]: text });
  return true;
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
