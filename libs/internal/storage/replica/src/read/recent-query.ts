/**
 * Reads one host's whole reports through the scanner that all queries use.
 *
 * 1. The retained log has every acknowledged report that is not flushed yet. If the store has different
 * content under the key of a late report, the store's came first and wins.
 * 2. The log has all of a host's reports that are newer than its newest trimmed report, so a shared store
 *    is queried only for older ones.
 * 3. A response is complete, or lists each unreadable range as a gap with its reason.
 * 4. After a host is deleted, queries skip a store until that store has applied the deletion.
 * 5. After a route change, a host may have history in several targets, and the first write still wins. The
 * order of two late reports with one timestamp is unknown, which is reported as a gap.
 */
import { justAfter, type MetricSelection, type Report } from '@ringwatch/metrics';
import type { HostRecord } from '@ringwatch/partition';
import { HostScanner } from './host-scanner.ts';
import { LogTail, type HostTail } from './log-tail.ts';
import type { Missing } from './missing.ts';
import type { StoredRange } from '../ports.ts';
import { RankedReports } from './ranked-reports.ts';
import type { ReportReader } from '../target.ts';
import type { ReportSources } from './report-sources.ts';

export interface RangeAnswer {
  /** Oldest first. */
  readonly reports: readonly Report[];
  /** The start of the next page in Unix seconds, if the limit was reached. */
  readonly nextStart: number | undefined;
  readonly missing: readonly Missing[];
  /** Writes to the history within this many milliseconds may be missing. Zero if the result is current. */
  readonly stalenessMs: number;
}

type Read = Omit<RangeAnswer, 'nextStart'>;

/** Queries a target for the reports before `until`, in Unix seconds. */
type AskHistory = (target: ReportReader, until: number) => Promise<StoredRange>;

type Host = Pick<HostRecord, 'hostId'>;
/** A store applies the limit, so each history has one segment. */
type Segment = Pick<RangeAnswer, 'reports' | 'nextStart'>;

interface Part {
  readonly kind: 'host';
  readonly rows: RankedReports;
  readonly stored: readonly Report[];
}

export class RecentQuery {
  constructor(private readonly options: ReportSources) {}

  /** The report of `hostId` at exactly `timestamp` (Unix seconds), if any is stored. */
  async point(hostId: string, timestamp: number): Promise<RangeAnswer> {
    const ask: AskHistory = async (target) => {
      const report = await target.point(hostId, timestamp);
      return { reports: report === undefined ? [] : [report], unreadable: [] };
    };
    const read = await this.#read(hostId, timestamp, justAfter(timestamp), 1, ask);
    const { reports: near, missing, stalenessMs } = read;
    const reports = near.filter((report) => report.timestamp === timestamp);
    // A late report may be superseded by an earlier write (invariant 1).
    const isCertain = reports[0]?.late === false;
    return { reports, nextStart: undefined, missing: isCertain ? [] : missing, stalenessMs };
  }

  /**
   * Returns up to `limit` reports of `hostId` with start <= timestamp < end (Unix seconds), oldest first.
   * Metrics that `select` excludes may be omitted.
   */
  async range(
    hostId: string,
    start: number,
    end: number,
    limit: number,
    select?: MetricSelection,
  ): Promise<RangeAnswer> {
    // Read one report beyond the limit to find out whether more follow.
    const ask: AskHistory = async (target, until) => {
      const stored = await target.range(hostId, start, until, limit + 1, select);
      // Only some stores apply the selection. Apply it to all, because their reports are compared.
      return select === undefined
        ? stored
        : { ...stored, reports: stored.reports.map((report) => select.apply(report)) };
    };
    const { reports, ...state } = await this.#read(hostId, start, end, limit + 1, ask);
    return { reports: reports.slice(0, limit), nextStart: reports[limit]?.timestamp, ...state };
  }

  async #read(hostId: string, start: number, end: number, limit: number, ask: AskHistory): Promise<Read> {
    const scan = { hosts: [{ hostId }], start, end, limit, pause: () => undefined };
    const scanner = new HostScanner<Host, HostTail<Host, RankedReports>, Segment, Part>(
      this.options.state,
      scan,
      {
        hostsAhead: 1,
        emptySegment: { reports: [], nextStart: undefined },
        openTail: () => new LogTail(this.options, scan, () => new RankedReports()),
        storeEndOf: ({ storeEnd }) => storeEnd,
        async readSegment(_, { history, check, end: until }) {
          const stored = await ask(history.target, until);
          check.add(stored);
          return { reports: stored.reports, nextStart: undefined };
        },
        partOf: ({ rows }, { reports }) => ({ kind: 'host', rows, stored: reports }),
      },
    );
    let read: Read = { reports: [], missing: [], stalenessMs: 0 };
    for await (const part of scanner.parts()) {
      if (part.kind === 'end') {
        read = { ...read, missing: [...part.gaps, ...read.missing], stalenessMs: part.stalenessMs };
        continue;
      }
      part.rows.addStored(part.stored);
      read = { ...read, reports: part.rows.sorted(), missing: part.rows.conflicts };
    }
    return read;
  }
}
