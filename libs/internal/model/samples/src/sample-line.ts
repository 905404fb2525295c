/** A series as a line of a backup or an export. The format is in docs/internals/formats/sample-line.md. */
import { Fault } from '@ringwatch/kernel';
import { formatSeriesKey, parseSeriesKey } from '@ringwatch/metrics';
import type { SampleBatch } from './sample-batch.ts';
import type { SampleSeries } from './sample-series.ts';
import { hostOfSeries } from './series-host.ts';

export interface SampleLine {
  readonly version: number;
  /** The series key, with all labels. */
  readonly series: string;
  readonly timestampsMs: readonly number[];
  /** Strings stand for staleness markers and for the values that `JSON.stringify` would lose. */
  readonly values: readonly (number | string)[];
}

const VERSION = 1;
/** Keeps a line well within the item limit of the JSON parser. */
const LINE_SAMPLES_MAX = 10_000;
const STALE = 'stale';
const NAMED_VALUES = new Map<unknown, number>([
  ['NaN', Number.NaN],
  ['+Inf', Infinity],
  ['-Inf', -Infinity],
  ['-0', -0],
  [STALE, Number.NaN],
]);

export function* toSampleLines({ key, timestamps, values, stale }: SampleSeries): Generator<SampleLine> {
  for (let from = 0; from < timestamps.length; from += LINE_SAMPLES_MAX) {
    const to = from + LINE_SAMPLES_MAX;
    yield {
      version: VERSION,
      series: key,
      timestampsMs: Array.from(timestamps.subarray(from, to)),
      values: Array.from(values.subarray(from, to), (value, i) => (stale?.[from + i] ? STALE : spell(value))),
    };
  }
}

/** Distinguishes a sample line from a report, before either is validated. */
export function isSampleLine(json: unknown): json is Partial<Record<keyof SampleLine, unknown>> {
  return typeof json === 'object' && json !== null && 'series' in json && !('hostId' in json);
}

/** The host of a series. @throws {Fault} `invalid_argument` if the key is malformed. */
export function hostOfKey(key: string): string {
  const labels = new Map(parseSeriesKey(key).labels);
  return hostOfSeries((name) => labels.get(name));
}

/**
 * Adds all samples of a line to `batch`, or none.
 * @returns the number of samples.
 * @throws {Fault} `invalid_argument`: `sample_line_invalid`, or the fault of a malformed key.
 */
export function addSampleLine(batch: SampleBatch, line: Partial<Record<keyof SampleLine, unknown>>): number {
  const { version, series, timestampsMs, values } = line;
  if (typeof version === 'number' && version > VERSION)
    throw invalid(`has version ${version}, limit ${VERSION}; upgrade ringwatch`);
  if (version !== VERSION || typeof series !== 'string')
    throw invalid(`needs "version": ${VERSION} and a series key in "series"`);
  if (!Array.isArray(timestampsMs) || !Array.isArray(values) || timestampsMs.length !== values.length)
    throw invalid('needs the arrays "timestampsMs" and "values", of equal length');
  const badTime = timestampsMs.findIndex((timeMs) => !Number.isSafeInteger(timeMs));
  if (badTime >= 0) throw invalid(`needs whole Unix milliseconds in timestampsMs[${badTime}]`);
  const badValue = values.findIndex((value) => !Number.isFinite(value) && !NAMED_VALUES.has(value));
  if (badValue >= 0) throw invalid(`needs a number, "NaN", "+Inf", "-Inf" or "stale" in values[${badValue}]`);
  const { name, labels } = parseSeriesKey(series);
  const key = formatSeriesKey(name, Object.fromEntries(labels));
  const hostId = hostOfKey(key);
  for (const [i, value] of (values as unknown[]).entries()) {
    const number = NAMED_VALUES.get(value) ?? (value as number);
    batch.of(hostId).add(key, timestampsMs[i] as number, number, value === STALE);
  }
  return values.length;
}

function spell(value: number): number | string {
  if (Number.isFinite(value)) return Object.is(value, -0) ? '-0' : value;
  return Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf';
}

function invalid(problem: string): Fault {
  return new Fault('invalid_argument', `a line of samples ${problem}`, { reason: 'sample_line_invalid' });
}
