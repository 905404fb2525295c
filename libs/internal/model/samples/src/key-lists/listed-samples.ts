/** Samples whose keys are in a {@link KeyList}. An agent holds samples in this form from the scrape on. */
import type { MetricMetadata } from '../metric-metadata.ts';
import type { HostSamples } from '../sample-batch.ts';
import { splitSamples } from '../split-samples.ts';
import { listKeys, type KeyList, type ListSpan } from './key-list.ts';

/** One sample for each key of a list. */
export interface ListedSamples {
  readonly list: KeyList;
  /** Whole Unix milliseconds: one for all samples, or one for each. */
  readonly timesMs: number | Float64Array;
  readonly values: Float64Array;
  /** True if the samples are staleness markers. */
  readonly isStale: boolean;
}

export interface ListedBatch {
  readonly groups: readonly ListedSamples[];
  readonly metadata: readonly MetricMetadata[];
}

/** A portion ends at this size, counted with the text of its lists. It then fits one message. */
const PORTION_BYTES_MAX = 1024 * 1024;
/** A timestamp and a value. */
const SAMPLE_BYTES = 16;
/** More than the header of a group, so that a portion also stays below the limit on groups. */
const GROUP_BYTES = 128;

export function countListed(groups: readonly ListedSamples[]): number {
  return groups.reduce((sum, { values }) => sum + values.length, 0);
}

/**
 * Divides the samples of a sequence of keys among its lists.
 * @param values undefined for staleness markers.
 */
export function groupSamples(
  spans: readonly ListSpan[],
  timesMs: ListedSamples['timesMs'],
  values?: Float64Array,
): ListedSamples[] {
  return spans.map(({ list, end }, i) => {
    const start = spans[i - 1]?.end ?? 0;
    return {
      list,
      timesMs: typeof timesMs === 'number' ? timesMs : timesMs.subarray(start, end),
      values: values?.subarray(start, end) ?? new Float64Array(end - start),
      isStale: values === undefined,
    };
  });
}

/** Converts samples with canonical keys, and keeps their order. */
export function listSamples(samples: HostSamples): ListedSamples[] {
  const groups: ListedSamples[] = [];
  for (let from = 0, to = 0; from < samples.size; from = to) {
    const isStale = samples.isStaleAt(from);
    while (to < samples.size && samples.isStaleAt(to) === isStale) to++;
    const spans = listKeys(samples.keys.slice(from, to));
    const values = isStale ? undefined : Float64Array.from(samples.values.slice(from, to));
    groups.push(...groupSamples(spans, Float64Array.from(samples.timesMs.slice(from, to)), values));
  }
  return groups;
}

export function timeAt({ timesMs }: ListedSamples, position: number): number {
  return typeof timesMs === 'number' ? timesMs : (timesMs[position] as number);
}

/** Splits a batch, in order, into portions that each fit one message together with their lists. */
export function splitListed({ groups, metadata }: ListedBatch): ListedBatch[] {
  const portions = splitSamples([], metadata).map((portion) => ({
    groups: [] as ListedSamples[],
    metadata: portion.metadata,
  }));
  let bytes = Buffer.byteLength(JSON.stringify(portions.at(-1)?.metadata ?? []));
  for (const group of groups) {
    if (portions.length === 0 || bytes >= PORTION_BYTES_MAX) {
      portions.push({ groups: [], metadata: [] });
      bytes = 0;
    }
    portions.at(-1)?.groups.push(group);
    bytes += GROUP_BYTES + group.list.textBytes + SAMPLE_BYTES * group.values.length;
  }
  return portions;
}
