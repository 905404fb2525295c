/** Finds the series of a block that other blocks lack, in whole or in part. */
import { unscaledCount } from '@ringwatch/metrics';
import { joinRows, toRollups } from '../format/rollup-rows.ts';
import { columnOf, type BlockSeries, type Rows, type SeriesId, type ValueType } from '../format/series.ts';
import type { BlockReader } from '../read/block-reader.ts';
import { BlockScan } from '../read/block-scan.ts';
import type { ReadableBlock } from '../read/tombstone.ts';
import { readAllSeries } from './all-series.ts';

/** One lookup in the other blocks covers at most this much. */
const LOOKUP_MAX = { series: 4_096, rows: 500_000 };

/** Yields whole series, in the order of a block. @throws {Fault} if any part is unreadable. */
export async function* readMissingSeries(
  reader: BlockReader,
  block: ReadableBlock,
  others: readonly ReadableBlock[],
): AsyncGenerator<BlockSeries> {
  const scan = new BlockScan(reader, others, { start: block.startMs / 1_000, end: block.endMs / 1_000 });
  const batch: BlockSeries[] = [];
  let rows = 0;
  for await (const series of readAllSeries(reader, [block])) {
    batch.push(series);
    rows += series.times.length;
    if (batch.length < LOOKUP_MAX.series && rows < LOOKUP_MAX.rows) continue;
    yield* await filterMissing(scan, batch.splice(0));
    rows = 0;
  }
  yield* await filterMissing(scan, batch);
}

async function filterMissing(scan: BlockScan, batch: readonly BlockSeries[]): Promise<Iterable<BlockSeries>> {
  const missing = new Map(batch.map((series) => [formatId(series.id), series]));
  const hostIds = [...new Set(batch.map(({ id }) => id.hostId))].sort();
  const found = await scan.find({
    hostIds: { imported: hostIds, reported: hostIds },
    names: [...new Set(batch.map(({ id }) => id.name))],
    accepts: (id) => missing.has(formatId(id)),
  });
  for await (const some of scan.read(found)) {
    for (const known of some) {
      const { valueType } = known.id;
      const joined = joinRows(valueType, [known, missing.get(formatId(known.id)) as BlockSeries]);
      if (countSamples(valueType, joined) === countSamples(valueType, known))
        missing.delete(formatId(known.id));
    }
  }
  return missing.values();
}

function countSamples(valueType: ValueType, rows: Rows): number {
  if (valueType === 'rollup') return toRollups(rows).reduce((sum, { count }) => sum + count, 0);
  if (valueType === 'summary') return columnOf(rows, 0).reduce((sum, count) => sum + unscaledCount(count), 0);
  return rows.times.length;
}

function formatId({ origin, hostId, key }: SeriesId): string {
  return `${origin} ${hostId.length} ${hostId}${key}`;
}
