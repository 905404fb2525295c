/** Condenses the segments of raw blocks and of minute blocks for one range function. Hot path. */
import { isDeltaKey, parsePartKey } from '@ringwatch/samples';
import { allocateCells, readPart, type Condensed, type Condenser } from '@ringwatch/top-k';
import type { Segment, SpanMs } from '../format/block-index.ts';
import type { DecodedClock } from '../format/chunks.ts';
import { hasChecksum, openPart } from '../format/part.ts';
import { msPerUnit, VALUE_TYPES, type SeriesId } from '../format/series.ts';

export interface Condensing {
  /** For an unknown key, it returns the condenser of most series. */
  readonly condenserOf: (key: string) => Condenser;
  /** Whether the scanned blocks are the only source of the host's rows within the span. */
  isOnlySource(host: Pick<SeriesId, 'origin' | 'hostId'>, span: SpanMs): boolean;
  /**
   * True if infinite values count as absent, and the reports of one millisecond count separately. A minute
   * rollup includes the former, and has only the first of the latter.
   */
  readonly isTyped?: boolean;
}

/** By condensation: the columns of a rollup's values that stand for its first and its last sample. */
const ROLLUP_COLUMNS = {
  edges: [0, 1],
  falls: [0, 1],
  min: [2, 2],
  max: [3, 3],
  sum: [4, undefined],
} as const;

const { width, shared } = VALUE_TYPES.rollup;

/** By the times of the rollups, which the series of a host share. */
const rollupClocks = new WeakMap<Float64Array, Omit<Condensed, 'values'>>();

/** Returns the test for the series that need every sample: histograms, and deltas that a rate adds up. */
export function findUncondensable(
  { condenserOf }: Condensing,
  all: readonly { readonly id: SeriesId }[],
): (id: SeriesId) => boolean {
  const addsDeltas = condenserOf('').condensation === 'falls';
  /** By host id: the keys of parts and of their anchors. */
  const histograms = new Map<string, Set<string>>();
  for (const { id } of all) {
    const anchor = id.origin === 'imported' ? parsePartKey(id.key)?.anchor : undefined;
    if (anchor === undefined) continue;
    const keys = histograms.getOrInsertComputed(id.hostId, () => new Set());
    keys.add(id.key).add(anchor);
  }
  return ({ origin, hostId, key }) =>
    origin === 'imported' && ((histograms.get(hostId)?.has(key) ?? false) || (addsDeltas && isDeltaKey(key)));
}

/** Returns undefined if the caller must decode the segment, which also reports a corrupt part. */
export function condenseSamples(
  condenser: Condenser,
  { valueType, origin }: Segment,
  { slices, times }: DecodedClock,
  bytes: Uint8Array,
): Condensed | undefined {
  if (valueType !== 'float' || !hasChecksum(bytes)) return undefined;
  return condenser.condensePart({ bytes, slices }, times, msPerUnit(origin));
}

/** No range may cut the rollups. @throws {RangeError} if the part is corrupt. */
export function condenseRollups(condenser: Condenser, clock: DecodedClock, bytes: Uint8Array): Condensed {
  const [first, last] = ROLLUP_COLUMNS[condenser.condensation as keyof typeof ROLLUP_COLUMNS];
  const samples = clock.columns[2] as Float64Array;
  const { timestamps, counts } = rollupClocks.get(clock.times) ?? expandClock(clock);
  const values = allocateCells(timestamps.length);
  openPart(bytes);
  const columns = { width: width - shared, wanted: 1 + (last ?? first) };
  readPart({ bytes, slices: clock.slices }, columns, (column, cells) => {
    if (column !== first && column !== last) return;
    if (values.length === 2 * cells.length && first !== last) {
      const side = column === first ? 0 : 1;
      for (let row = 0; row < cells.length; row++) values[2 * row + side] = cells[row] as number;
      return;
    }
    for (let row = 0, at = 0; row < cells.length; row++, at++) {
      if (column === first) values[at] = cells[row] as number;
      if (samples[row] === 1) continue;
      at++;
      if (column === last) values[at] = cells[row] as number;
    }
  });
  return { timestamps, counts, values };
}

function expandClock({ times, columns: [lengths, , samples] }: DecodedClock): Omit<Condensed, 'values'> {
  const size = (samples as Float64Array).reduce((sum, count) => sum + (count === 1 ? 1 : 2), 0);
  const clock = { timestamps: new Float64Array(size), counts: new Float64Array(size) };
  for (let row = 0, at = 0, total = 0; row < times.length; row++, at++) {
    const firstMs = Math.round((times[row] as number) * 1_000);
    const count = samples?.[row] as number;
    clock.timestamps[at] = firstMs;
    clock.counts[at] = total + 1;
    total += count;
    if (count === 1) continue;
    at++;
    clock.timestamps[at] = firstMs + (lengths?.[row] ?? 0);
    clock.counts[at] = total;
  }
  rollupClocks.set(times, clock);
  return clock;
}
