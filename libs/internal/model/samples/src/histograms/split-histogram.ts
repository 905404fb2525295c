/** Turns a histogram sample into the cells that store it. */
import { CUSTOM_SCHEMA, type Buckets, type Histogram } from '@ringwatch/promql/internal/histograms';
import type { HostSamples } from '../sample-batch.ts';
import { BOUND_PREFIX, createPartKeys, encodeLayout, LAYOUT_PART, SUM_PART, ZERO_PREFIX } from './parts.ts';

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
  const keyOf = createPartKeys(key);
  let cells = 0;
  const addPart = (part: string, value: number): void => {
    host.add(keyOf(part), timeMs, value);
    cells++;
  };
  if (schema === CUSTOM_SCHEMA) addCustomBuckets(histogram, addPart);
  else {
    addBuckets(`${schema}n`, histogram.negative, addPart);
    addBuckets(`${schema}p`, histogram.positive, addPart);
    if (zeroThreshold !== 0 || zeroCount !== 0) addPart(ZERO_PREFIX + zeroThreshold, zeroCount);
  }
  addPart(SUM_PART, histogram.sum);
  addPart(LAYOUT_PART, encodeLayout({ schema, isGauge: histogram.resetHint === 'gauge', cells }));
  host.add(key, timeMs, histogram.count);
  return cells + 1;
}

type AddPart = (part: string, value: number) => void;

function addBuckets(prefix: string, { indexes, counts }: Buckets, addPart: AddPart): void {
  for (let i = 0; i < indexes.length; i++)
    if (counts[i] !== 0) addPart(prefix + (indexes[i] as number), counts[i] as number);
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
