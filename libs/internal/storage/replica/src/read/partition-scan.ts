/**
 * The scan of reports. The parts of a host together hold the same reports as `RecentQuery.range` returns.
 *
 * Tested by the contract suite of the read port in libs/internal/query/query.
 */
import type { StoredChunks } from '@ringwatch/metrics';
import type { HostRecord } from '@ringwatch/partition';
import { HostScanner, type SegmentRead } from './host-scanner.ts';
import { LogTail, type HostTail } from './log-tail.ts';
import { RowRank, RowRuns, type RowRun } from './row-runs.ts';
import type { HostPart, Scan, ScanPart } from './scan.ts';
import type { ReportSources } from './report-sources.ts';

const HOSTS_AHEAD = 16;
/** Reports in one segment of a store that has no chunks. */
const SEGMENT_REPORTS = 200;

interface Segment extends Pick<StoredChunks, 'chunks' | 'schemas' | 'nextStart'> {
  readonly runs: readonly RowRun[];
}

type Tail = HostTail<HostRecord, RowRuns>;

const EMPTY: Segment = { chunks: [], schemas: [], runs: [], nextStart: undefined };

export function scanReports(replica: ReportSources, scan: Scan): AsyncGenerator<ScanPart, void, undefined> {
  const scanner = new HostScanner<HostRecord, Tail, Segment, HostPart>(replica.state, scan, {
    hostsAhead: HOSTS_AHEAD,
    emptySegment: EMPTY,
    openTail: () =>
      new LogTail(replica, scan, (host: HostRecord) => new RowRuns(scan.columnsOf, host.latestSchema)),
    // A new cluster starts on the raw tier, whose reports are slow to decode and also in packed history.
    storeEndOf: ({ storeEnd }, { inheritedUntil = Infinity }) => Math.min(storeEnd, inheritedUntil),
    readSegment: (tail, read) => readSegment(scan, tail, read),
    partOf,
  });
  return scanner.parts();
}

async function readSegment(
  scan: Scan,
  { host, rows: logged }: Tail,
  { history, check, start, end }: SegmentRead,
): Promise<Segment> {
  const { target } = history;
  if (target.packed !== undefined) {
    const wants = scan.wantsOf ? await scan.wantsOf(host) : scan.wants;
    const cache = scan.cacheOf?.(host, history);
    // A late report loses to a sealed report as a whole, so the decoder must see both.
    const blocks = hasLateRows(logged) ? { ...scan.blocks, skips: undefined } : scan.blocks;
    const packed = await target.packed.chunks(host.hostId, { start, end, wants, cache, blocks });
    check.add(packed);
    return { ...packed, runs: [] };
  }
  const stored = await target.range(host.hostId, start, end, SEGMENT_REPORTS + 1);
  check.add(stored);
  const rows = new RowRuns(scan.columnsOf);
  for (const { schema, late, timestamp, intervalMs, values } of stored.reports.slice(0, SEGMENT_REPORTS))
    rows.add(schema, late ? RowRank.storeLate : RowRank.store, timestamp, intervalMs, values, 0);
  return { ...EMPTY, runs: rows.runs, nextStart: stored.reports[SEGMENT_REPORTS]?.timestamp };
}

function partOf({ host, histories, storeEnd, rows }: Tail, segment: Segment, isLast: boolean): HostPart {
  const { chunks, schemas } = segment;
  const mayConflict = histories.length > 1 || hasLateRows(rows);
  const runs = isLast ? [...segment.runs, ...rows.runs] : segment.runs;
  return { kind: 'host', host, chunks, schemas, runs, storeEnd, mayConflict, isLast };
}

function hasLateRows({ runs }: RowRuns): boolean {
  return runs.some(({ rank }) => rank === RowRank.logLate);
}
