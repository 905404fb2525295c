/** Decodes a block for a store without blocks. It holds the rows of one host, and of a bounded time. */
import {
  alignRows,
  BlockScan,
  toReports,
  toRollupPages,
  toSampleSeries,
  toSummaries,
  type BlockOrigin,
  type BlockReader,
  type BlockSeries,
  type FoundSeries,
  type LiveBlock,
} from '@ringwatch/history-blocks';
import {
  encodeRollupRecord,
  rollupRecordToJson,
  STATS,
  toPlain,
  type RollupRecord,
  type Summary,
} from '@ringwatch/metrics';
import type { HostRollups } from '@ringwatch/operator-client';
import { recordOfPage, toSampleLines } from '@ringwatch/samples';
import type { Pages } from '../backup/restore-backup.ts';

const HOUR_SECONDS = 3_600;
const DAY_SECONDS = 86_400;
/** A step decodes about this many values of a host's reports. */
const STEP_VALUES = 500_000;
/** One search of the index finds the series of this many hosts. */
const SEARCHED_HOSTS = 64;
/** A request has at most the rollups of this many series and hours, or else one hour. */
const RECORD_VALUES = 20_000;

export class BlockReplay {
  constructor(
    private readonly reader: BlockReader,
    private readonly block: LiveBlock,
    private readonly hostIds: readonly string[],
  ) {}

  /** Yields the rows of a raw block. @param keptSince returns the oldest time to yield, in Unix seconds. */
  async *rows(keptSince: () => number): Pages {
    yield* this.reports(keptSince);
    for await (const found of this.#findByHost('imported'))
      for await (const all of this.#openScan(keptSince()).read(found))
        yield all.flatMap((series) => [...toSampleLines(toSampleSeries(series))]);
  }

  /** As {@link rows}, without the imported series. */
  async *reports(keptSince: () => number): Pages {
    const { startMs, endMs } = this.block;
    for await (const found of this.#findByHost('reported')) {
      const segments = found.flatMap((series) => series.segments);
      const values = segments.reduce((sum, { segment }) => sum + segment.clock.rows, 0);
      const stepSeconds = Math.ceil(((endMs - startMs) / 1_000) * (STEP_VALUES / values));
      for (let start = startMs / 1_000; start < endMs / 1_000; start += stepSeconds) {
        const all = await this.#openScan(Math.max(start, keptSince()), start + stepSeconds).readAll(found);
        yield Array.from(toReports(all), (report) => toPlain({ ...report, late: false }));
      }
    }
  }

  /** Yields the rollups of an hourly block. */
  async *rollups(origin: BlockOrigin): AsyncGenerator<HostRollups> {
    for await (const found of this.#findByHost(origin)) {
      const { hostId } = (found[0] as FoundSeries).id;
      for (let day = dayOf(this.block.startMs / 1_000); day * 1_000 < this.block.endMs; day += DAY_SECONDS) {
        const all = await this.#openScan(day, day + DAY_SECONDS).readAll(found);
        const records = origin === 'reported' ? toSummaryRecords(day, all) : await toPageRecords(all);
        for (const record of records) yield { hostId, records: [rollupRecordToJson(record)] };
      }
    }
  }

  async *#findByHost(origin: BlockOrigin): AsyncGenerator<FoundSeries[]> {
    for (let from = 0; from < this.hostIds.length; from += SEARCHED_HOSTS) {
      const hostIds = this.hostIds.slice(from, from + SEARCHED_HOSTS);
      const found = await this.#openScan().find({ hostIds: { [origin]: hostIds } });
      for (const hostId of hostIds) {
        const own = found.filter(({ id }) => id.hostId === hostId);
        if (own.length > 0) yield own;
      }
    }
  }

  #openScan(start = -Infinity, end = Infinity): BlockScan {
    return new BlockScan(this.reader, [this.block], { start: Math.min(start, end), end });
  }
}

function* toSummaryRecords(day: number, all: readonly BlockSeries[]): Generator<RollupRecord> {
  const hours = Array.from(
    alignRows(all, STATS, toSummaries),
    ({ row, schema, cells }): [number, Summary] => {
      const { times, columns } = all[0] as BlockSeries;
      return [
        ((times[row] as number) - day) / HOUR_SECONDS,
        { schema, reports: columns[0]?.[row] ?? 0, stats: cells },
      ];
    },
  );
  while (hours.length > 0)
    yield encodeRollupRecord(day, new Map(hours.splice(0, Math.ceil(RECORD_VALUES / all.length))));
}

async function toPageRecords(all: readonly BlockSeries[]): Promise<RollupRecord[]> {
  return (await toRollupPages(all, async () => undefined)).map(recordOfPage);
}

function dayOf(seconds: number): number {
  return Math.floor(seconds / DAY_SECONDS) * DAY_SECONDS;
}
