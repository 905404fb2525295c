/**
 * The series of a parsed response, which serve all later responses with the same layout. They are held in a
 * few buffers, so a steady target leaves no object per series to the garbage collector.
 */
import {
  groupSamples,
  listKeys,
  type ListedSamples,
  type ListSpan,
  type MetricMetadata,
} from '@ringwatch/samples';
import type { ExposedSample, ExpositionFormat } from './exposition.ts';
import type { Exposition, KeysByText, ParsedResponse } from './parse-response.ts';
import { ResponseLayout, type LineNumbers } from './response-layout.ts';
import type { ScrapePolicy } from './target.ts';

/** A target that has changed keeps the keys for its next parse until this many responses were alike. */
export const STEADY_RESPONSES = 20;

export class ResponseSeries {
  /** The number of sample lines, including repeats. */
  readonly scraped: number;
  readonly kept: number;
  readonly skipped: ParsedResponse['skipped'];
  /** The metadata as JSON. */
  readonly metadata: Buffer;
  readonly #format: ExpositionFormat;
  readonly #layout: ResponseLayout | undefined;
  readonly #spans: readonly ListSpan[];
  /** For each stored sample, its position among the sample lines. */
  readonly #lines: Uint32Array;
  /** For each stored sample, 1 if it gets a staleness marker. Undefined if all do. */
  readonly #tracked: Uint8Array | undefined;
  /** Undefined only if there is a layout. */
  #keysByText: KeysByText | undefined;
  #repetitions = 0;

  /** @param earlier the series of the target's previous parsed response. */
  constructor(
    { body, format }: Exposition,
    parsed: ParsedResponse,
    readonly policy: ScrapePolicy | undefined,
    earlier: ResponseSeries | undefined,
  ) {
    const { exposed, keys, lines } = parsed;
    this.scraped = exposed.length;
    this.kept = parsed.kept;
    this.skipped = parsed.skipped;
    this.metadata = Buffer.from(JSON.stringify(parsed.metadata));
    this.#format = format;
    // Only the parser compares the values of repeats.
    this.#layout = parsed.hasRepeats ? undefined : ResponseLayout.of(body, format, exposed);
    this.#spans = listKeys(keys, earlier && earlier.#spans);
    this.#lines = Uint32Array.from(lines);
    const tracksAll = policy?.honorsTimestamps === false || policy?.tracksTimestampsStaleness === true;
    const isTracked = (line: number): boolean => exposed[line]?.timeMs === undefined;
    this.#tracked =
      tracksAll || lines.every(isTracked) ? undefined : Uint8Array.from(lines.map(isTracked), Number);
    if (earlier !== undefined || this.#layout === undefined) this.#keysByText = parsed.keysByText;
  }

  get keysByText(): KeysByText | undefined {
    return this.#keysByText;
  }

  /** Returns the numbers of a later response, or undefined if it must be parsed. */
  match({ body, format }: Exposition): LineNumbers | undefined {
    const numbers = format === this.#format ? this.#layout?.read(body) : undefined;
    if (numbers === undefined) return undefined;
    this.#repetitions++;
    if (this.#repetitions >= STEADY_RESPONSES) this.#keysByText = undefined;
    return numbers;
  }

  /** @param timeMs the time of the samples that state none. */
  toSamples(numbers: LineNumbers, timeMs: number): ListedSamples[] {
    const ownTimesMs = this.policy?.honorsTimestamps === false ? undefined : numbers.timesMs;
    const values = this.#selectStored(numbers.values);
    const timesMs =
      ownTimesMs && this.#selectStored(ownTimesMs).map((ms) => (Number.isNaN(ms) ? timeMs : ms));
    return groupSamples(this.#spans, timesMs ?? timeMs, values);
  }

  /** Returns the keys of the series that get a staleness marker when they end. */
  listTrackedKeys(): Set<string> {
    const keys = this.#spans.flatMap(({ list }) => list.readKeys());
    const tracked = this.#tracked;
    return new Set(tracked === undefined ? keys : keys.filter((_, i) => tracked[i] === 1));
  }

  /** Counts the stored series of a later response whose text this response lacks. */
  countAdded(later: KeysByText): number {
    const own = this.#keysByText ?? new Set(this.#layout?.listSeries());
    return countStored(later, (text) => !own.has(text));
  }

  readMetadata(): MetricMetadata[] {
    return JSON.parse(this.metadata.toString()) as MetricMetadata[];
  }

  #selectStored(byLine: Float64Array): Float64Array {
    const lines = this.#lines;
    if (lines.length === byLine.length) return byLine;
    const stored = new Float64Array(lines.length);
    for (let i = 0; i < lines.length; i++) stored[i] = byLine[lines[i] as number] as number;
    return stored;
  }
}

/** Counts the series that relabelling keeps. */
export function countStored(keys: KeysByText, counts: (text: string) => boolean = () => true): number {
  let count = 0;
  for (const [text, key] of keys) if (key !== null && counts(text)) count++;
  return count;
}

export function numbersOf(exposed: readonly ExposedSample[]): LineNumbers {
  const hasTimes = exposed.some(({ timeMs }) => timeMs !== undefined);
  return {
    values: new Float64Array(exposed.map(({ value }) => value)),
    timesMs: hasTimes ? new Float64Array(exposed.map(({ timeMs = Number.NaN }) => timeMs)) : undefined,
  };
}
