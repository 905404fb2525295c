/** The hourly rollups of reports, over the store's days and the blocks. They are united series by series. */
import { alignRows, toSummaries, unitedSchemas, type BlockSeries } from '@ringwatch/history-blocks';
import { MetricSelection, STATS, uniteHours, type BlockHint, type SummarisedHour } from '@ringwatch/metrics';
import type { SummaryStore } from '@ringwatch/replica';
import type { SealedHistory } from '../sealed-history.ts';
import { HostBlocks } from './host-blocks.ts';

const HOUR_SECONDS = 3_600;
const DAY_SECONDS = 86_400;
const ALL_METRICS = new MetricSelection([]);

export function withSealedHours(history: SealedHistory, stored: SummaryStore): SummaryStore {
  const blocksOf = (hostId: string, start: number, end: number, blocks?: BlockHint): HostBlocks =>
    new HostBlocks(history, { hostId, start, end, blocks, origin: 'reported', resolution: 'hourly' });
  return {
    ...stored,
    async hours(hostId, start, end, select, blocks) {
      const unsealed = await stored.hours(hostId, start, end, select);
      const sealed = await readHours(
        blocksOf(hostId, start, end, { names: select.names, ...blocks }),
        select,
      );
      if (sealed.length === 0) return unsealed;
      const hours = uniteHours<SummarisedHour>(
        new Map(),
        [...unsealed, ...sealed].map((hour) => [hour.start, hour]),
      );
      return [...hours.values()].sort((a, b) => a.start - b.start);
    },
    async hourSchemas(hostId, start, end, blocks) {
      const unsealed = await stored.hourSchemas(hostId, start, end);
      return [...unsealed, ...unitedSchemas(await blocksOf(hostId, start, end, blocks).find())];
    },
    async readRollups(hostId, days) {
      const found = new Map(await stored.readRollups(hostId, days));
      for (const day of days) {
        const unreadable = new Set<string>();
        const sealed = await readHours(
          blocksOf(hostId, day, day + DAY_SECONDS).with({ unreadable }),
          ALL_METRICS,
        );
        const hours = sealed.map(({ start, ...summary }) => [(start - day) / HOUR_SECONDS, summary] as const);
        const isCorrupt = unreadable.size > 0 || (found.has(day) && found.get(day) === undefined);
        if (isCorrupt) found.set(day, undefined);
        else if (hours.length > 0) found.set(day, uniteHours(found.get(day) ?? new Map(), hours));
      }
      return found;
    },
  };
}

async function readHours(blocks: HostBlocks, select: MetricSelection): Promise<SummarisedHour[]> {
  const all = await blocks.series();
  return Array.from(alignRows(all, STATS, toSummaries), ({ row, schema: whole, cells }) => {
    const { times, columns: counts } = all[0] as BlockSeries;
    const { schema, columns } = select.of(whole);
    const stats = new Float64Array(columns.length * STATS);
    for (const [i, column] of columns.entries())
      stats.set(cells.subarray(column * STATS, (column + 1) * STATS), i * STATS);
    return { start: times[row] as number, reports: counts[0]?.[row] ?? 0, schema, stats };
  });
}
