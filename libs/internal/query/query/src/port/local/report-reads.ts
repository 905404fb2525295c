/** The read `reports`, which returns a few whole reports of each host, with their labels and schemas. */
import { MetricSelection, type Report } from '@ringwatch/metrics';
import { MissingParts, type RangeAnswer, type RowReader } from '@ringwatch/replica';
import { packReports } from '../packed-reports.ts';
import type { HostRange, RangeResult, ReportsBatch, ReportsRequest } from '../report-batch.ts';
import type { LocalRead } from './local-read.ts';

/** Ranges that are read at once, to hide the latency of a shared store. */
const RANGES_AT_ONCE = 32;
/** Reports in one page, while searching for the last reports of a range. */
const PAGE_REPORTS = 1_000;

/** @throws {Fault} if a requested partition has stopped. */
export async function* readReports(request: ReportsRequest, read: LocalRead): AsyncGenerator<ReportsBatch> {
  const select = new MetricSelection(request.metrics);
  const ranges = read.partitions.flatMap((partition) =>
    request.ranges.filter((range) => range.partition === partition),
  );
  let from = 0;
  do {
    const gaps = new MissingParts();
    if (from === 0) gaps.add(read.gaps);
    let stalenessMs = 0;
    const readRange = async (range: HostRange): Promise<RangeResult> => {
      const replica = read.replicaAt(range.partition);
      let [reports, nextStart]: [readonly Report[], number | undefined] = [[], undefined];
      for await (const page of pagesOf(replica, range, request, select)) {
        gaps.add(page.missing);
        stalenessMs = Math.max(stalenessMs, page.stalenessMs);
        reports = [...reports, ...page.reports].slice(-request.limit);
        nextStart = page.nextStart;
        await read.pause();
      }
      const host = replica.state.hosts.get(range.hostId);
      const expiry = host && read.expiryOf(replica, host, replica.nowMs);
      const packed = packReports(reports.map((report) => select.apply(report)));
      return { hostId: range.hostId, reports: packed, nextStart, expiry };
    };
    const some = ranges.slice(from, (from += RANGES_AT_ONCE));
    const isShared = some[0] !== undefined && read.replicaAt(some[0].partition).targets.isShared;
    const results = await mapReads(some, isShared, readRange, read);
    yield { results, gaps: gaps.all, stalenessMs };
  } while (from < ranges.length);
}

/**
 * Runs one store read per item. Reads of a shared store wait for the network, so they run at once. Reads of a
 * local store use this thread, so they run one by one, with a pause before each.
 */
export async function mapReads<T, R>(
  items: readonly T[],
  isShared: boolean,
  readItem: (item: T) => Promise<R>,
  { pause }: Pick<LocalRead, 'pause'>,
): Promise<R[]> {
  await pause();
  if (isShared) return Promise.all(items.map(readItem));
  const results: R[] = [];
  for (const item of items) {
    results.push(await readItem(item));
    await pause();
  }
  return results;
}

/** Yields the pages that contain the picked reports: all pages of the range for `last`, otherwise one. */
async function* pagesOf(
  { query }: RowReader,
  { hostId, start, end }: HostRange,
  { pick, limit }: ReportsRequest,
  select: MetricSelection,
): AsyncGenerator<RangeAnswer> {
  if (pick === 'exact') return yield await query.point(hostId, start);
  if (pick === 'first') return yield await query.range(hostId, start, end, limit, select);
  for (let next: number | undefined = start; next !== undefined;) {
    const page: RangeAnswer = await query.range(hostId, next, end, PAGE_REPORTS, select);
    yield page;
    next = page.nextStart;
  }
}
