/** A tombstone hides rows of a block until the block is rewritten. */
import { compileMatcher, type Matcher } from '@ringwatch/promql';
import { HOUR_MS, hourStartMs } from '@ringwatch/samples/internal';
import { labelPairsOf, type BlockInfo } from '../format/block-index.ts';
import {
  msPerUnit,
  pickRows,
  REPORTS_KEY,
  type BlockOrigin,
  type Rows,
  type SeriesId,
} from '../format/series.ts';

export interface Tombstone {
  /** Undefined: all hosts. */
  readonly hostIds?: readonly string[];
  /** Undefined: both origins. */
  readonly origin?: BlockOrigin;
  /** The labels of a key must match one of them. Undefined: all series, and the reports themselves. */
  readonly selectors?: readonly (readonly Matcher[])[];
  /** Unix milliseconds, both inclusive. Undefined: no bound. */
  readonly startMs?: number;
  readonly endMs?: number;
}

/** A block with the deletions that followed its data. */
export interface ReadableBlock extends BlockInfo {
  readonly tombstones: readonly Tombstone[];
}

const compiled = new WeakMap<Tombstone, (id: SeriesId) => boolean>();

export function tombstonesOf({ tombstones }: ReadableBlock, id: SeriesId): readonly Tombstone[] {
  if (tombstones.length === 0) return tombstones;
  return tombstones.filter((tombstone) => {
    const covers = compiled.get(tombstone) ?? compileTombstone(tombstone);
    compiled.set(tombstone, covers);
    return covers(id);
  });
}

function compileTombstone({ hostIds, origin, selectors }: Tombstone): (id: SeriesId) => boolean {
  const hosts = hostIds && new Set(hostIds);
  const tests = selectors?.map((matchers) => matchers.map((one) => [one.name, compileMatcher(one)] as const));
  return (id) => {
    const isOfHost = hosts?.has(id.hostId) ?? true;
    if (!isOfHost || id.origin !== (origin ?? id.origin)) return false;
    if (tests === undefined) return true;
    const labels = new Map(labelPairsOf(id));
    return (
      id.key !== REPORTS_KEY && tests.some((all) => all.every(([name, test]) => test(labels.get(name) ?? '')))
    );
  };
}

export function isUnbounded({ startMs, endMs }: Tombstone): boolean {
  return startMs === undefined && endMs === undefined;
}

/** An aggregate is deleted if a tombstone touches its hour. */
export function withoutDeleted(block: ReadableBlock, id: SeriesId, rows: Rows): Rows {
  const tombstones = tombstonesOf(block, id);
  if (tombstones.length === 0) return rows;
  const isHourly = block.resolution === 'hourly';
  const kept = [...rows.times.keys()].filter((row) => {
    const timeMs = Math.round((rows.times[row] as number) * msPerUnit(id.origin));
    const firstMs = isHourly ? hourStartMs(timeMs) : timeMs;
    const lastMs = isHourly ? firstMs + HOUR_MS - 1 : timeMs;
    return !tombstones.some(({ startMs = 0, endMs = Infinity }) => startMs <= lastMs && firstMs <= endMs);
  });
  return pickRows(rows, kept);
}
