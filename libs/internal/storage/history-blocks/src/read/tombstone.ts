/** A tombstone hides rows of a block until the block is rewritten. */
import { coversHost, coversKey, widenToHours, type SpanMs, type Tombstone } from '@ringwatch/partition';
import { HOUR_MS, hourStartMs } from '@ringwatch/samples';
import type { BlockInfo } from '../format/block-index.ts';
import type { WithMinutes } from '../format/minute-blocks.ts';
import { msPerUnit, pickRows, REPORTS_KEY, type Rows, type SeriesId } from '../format/series.ts';

export type { Tombstone };

/** A block with the deletions that followed its data. */
export interface ReadableBlock extends BlockInfo, WithMinutes {
  readonly tombstones: readonly Tombstone[];
}

/** In an hourly block, the returned tombstones cover each hour that they touch. */
export function tombstonesOf({ tombstones, resolution }: ReadableBlock, id: SeriesId): readonly Tombstone[] {
  if (tombstones.length === 0) return tombstones;
  const own = tombstones.filter(
    (tombstone) =>
      coversHost(tombstone, id.hostId, id.origin) &&
      (id.key === REPORTS_KEY ? tombstone.selectors === undefined : coversKey(tombstone, id.key)),
  );
  return resolution === 'hourly' ? own.map(widenToHours) : own;
}

/** Whether the tombstones together cover all rows of the series within the span. */
export function isDeletedThroughout(block: ReadableBlock, id: SeriesId, span: SpanMs): boolean {
  const ascending = tombstonesOf(block, id).toSorted((a, b) => (a.startMs ?? 0) - (b.startMs ?? 0));
  let keptFromMs = span.firstMs;
  for (const { startMs = -Infinity, endMs = Infinity } of ascending) {
    if (startMs > keptFromMs) return false;
    if (endMs >= span.lastMs) return true;
    keptFromMs = Math.max(keptFromMs, endMs + 1);
  }
  return false;
}

/** Whether the tombstone deletes a part of an hour of the block. The rest of that hour needs a new rollup. */
export function cutsHourOf({ startMs = 0, endMs = -1 }: Tombstone, block: BlockInfo): boolean {
  const isInBlock = (timeMs: number): boolean =>
    hourStartMs(timeMs) < block.endMs && block.startMs < hourStartMs(timeMs) + HOUR_MS;
  return [startMs, endMs + 1].some((boundMs) => boundMs % HOUR_MS !== 0 && isInBlock(boundMs));
}

export function withoutDeleted(block: ReadableBlock, id: SeriesId, rows: Rows): Rows {
  const tombstones = tombstonesOf(block, id);
  if (tombstones.length === 0) return rows;
  const kept = [...rows.times.keys()].filter((row) => {
    const timeMs = Math.round((rows.times[row] as number) * msPerUnit(id.origin));
    return !tombstones.some(({ startMs = 0, endMs = Infinity }) => startMs <= timeMs && timeMs <= endMs);
  });
  return pickRows(rows, kept);
}
