/** Turns a histogram sample into the cells that store it. */
import {
  CUSTOM_SCHEMA,
  SCHEMA_MIN,
  type Buckets,
  type Histogram,
} from '@ringwatch/promql/internal/histograms';
import type { HostSamples } from '../sample-batch.ts';
import { PartKeyCache } from './part-key-cache.ts';
import { BOUND_PREFIX, encodeLayout, LAYOUT_PART, SUM_PART, ZERO_PREFIX } from './parts.ts';

/** Shared by all input formats of the process. It affects no result. */
const cache = new PartKeyCache();

/**
 * Appends the cells of one sample: its parts, and last its anchor. A write may be cut only after an anchor.
 * @param key the canonical key of the histogram.
 * @returns the number of cells.
 */
export function splitHistogram(
  host: Pick<HostSamples, 'add'>,
  key: string,
  timeMs: number,
  histogram: Histogram,
): number {
  const { schema, zeroThreshold, zeroCount } = histogram;
  const keys = cache.keysOf(key);
  let cells = 0;
  const addPart = (part: string, value: number): void => {
    host.add(keys.known?.get(part) ?? cache.add(keys, part, part), timeMs, value);
    cells++;
  };
  const addBuckets = (side: 'n' | 'p', { indexes, counts }: Buckets): void => {
    for (let i = 0; i < indexes.length; i++) {
      if (counts[i] === 0) continue;
      const index = indexes[i] as number;
      const id = numberBucket(schema, side, index);
      const partKey = keys.known?.get(id) ?? cache.add(keys, id, `${schema}${side}${index}`);
      host.add(partKey, timeMs, counts[i] as number);
      cells++;
    }
  };
  if (schema === CUSTOM_SCHEMA) addCustomBuckets(histogram, addPart);
  else {
    addBuckets('n', histogram.negative);
    addBuckets('p', histogram.positive);
    if (zeroThreshold !== 0 || zeroCount !== 0) addPart(ZERO_PREFIX + zeroThreshold, zeroCount);
  }
  addPart(SUM_PART, histogram.sum);
  addPart(LAYOUT_PART, encodeLayout({ schema, isGauge: histogram.resetHint === 'gauge', cells }));
  host.add(key, timeMs, histogram.count);
  return cells + 1;
}

type AddPart = (part: string, value: number) => void;

/** Identifies a bucket without a string. There are fewer than 16 exponential schemas. */
function numberBucket(schema: number, side: 'n' | 'p', index: number): number {
  return (2 * index + (side === 'p' ? 1 : 0)) * 16 + schema - SCHEMA_MIN;
}

/** Empty buckets are written too, because their names are the only record of the bounds. */
function addCustomBuckets({ customBounds = [], positive }: Histogram, addPart: AddPart): void {
  let next = 0;
  for (let index = 0; index <= customBounds.length; index++) {
    const isPresent = positive.indexes[next] === index;
    addPart(
      BOUND_PREFIX + (customBounds[index] ?? Infinity),
      isPresent ? (positive.counts[next] as number) : 0,
    );
    if (isPresent) next++;
  }
}
