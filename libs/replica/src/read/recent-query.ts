/**
 * Reads one host's reports: recent ones from the retained log and older ones from the stores, merged by
 * timestamp.
 *
 * 1. The retained log has every acknowledged report that is not flushed yet. If the store has different
 * content under the key of a late report, the store's came first and wins.
 * 2. The log has all of a host's reports that are newer than its newest trimmed report, so the store is
 * queried only for older ones.
 * 3. A response is complete, or lists each unreadable range as a gap with its reason.
 * 4. After a host is deleted, queries skip a store until that store has applied the deletion.
 * 5. After a route change, a host may have history in several targets, and the first write still wins. The
 * order of two late reports with one timestamp is unknown, which is reported as a gap.
 */
import { Fault } from '@ringwatch/kernel';
import { justAfter, sameReport, type MetricSelection, type Report } from '@ringwatch/metrics';
import type { PartitionState, ReportLocation } from '@ringwatch/partition';
import type { LateReports } from '../log/late-reports.ts';
import { causeOfFailure, type Missing } from './missing.ts';
import type { History, StorageTarget, StoredRange } from '../ports.ts';
import { HistoryCheck, isReadable } from './history-check.ts';
import { blockIn, type RetainedEntry, type RetainedLog } from '../log/retained-log.ts';

/** A trim can occur between the index lookup and the log read. A retry sees the trimmed state. */
const TRIES = 3;
/** The maximum number of concurrent log reads, and the minimum number of reports that justifies one. */
const PARTS_MAX = 4;
const PART_PLACES_MIN = 200;

/** Both reports were late, and the host's route changed between them. */
const UNKNOWN_FIRST = 'it is not known which came first';

export interface RangeAnswer {
  /** Oldest first. */
  readonly reports: readonly Report[];
  /** The start of the next page in Unix seconds, if the limit was reached. */
  readonly nextStart: number | undefined;
  readonly missing: readonly Missing[];
  /** Writes to the history within this many milliseconds may be missing. Zero if the result is current. */
  readonly stalenessMs: number;
}

export interface RecentQueryOptions {
  readonly state: PartitionState;
  readonly retained: RetainedLog;
  readonly late: LateReports;
  /** Returns the targets that may hold a host's history, oldest route first. */
  readonly historiesOf: (hostId: string) => readonly History[];
}

type Read = Omit<RangeAnswer, 'nextStart'>;

/** Queries a target for the reports before `until`, in Unix seconds. */
type AskHistory = (target: StorageTarget, until: number) => Promise<StoredRange>;

export class RecentQuery {
  constructor(private readonly options: RecentQueryOptions) {}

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
    const { late, state } = this.options;
    const missing: Missing[] = [];
    const read = (locationsOf: () => ReportLocation[]): Promise<readonly Report[]> =>
      this.#recent(locationsOf, start, end, missing);
    const recent = await read(() => state.locationsOf(hostId, start, end, limit));
    const lateOnes = await read(() => late.locationsOf(hostId, start, end, limit, state.appliedIndex));
    const waiting = lateOnes.map((report) => ({ ...report, late: true }));
    // Read this after the log: a concurrent trim may have moved reports to the range queried below.
    const completeAfter = state.retainedAfter(hostId);
    if (start > completeAfter) return { reports: merge(waiting, recent), missing, stalenessMs: 0 };
    const until = Math.min(end, justAfter(completeAfter));
    const histories = this.options
      .historiesOf(hostId)
      .filter((history) => isReadable(hostId, history, state));
    const answers = await Promise.all(histories.map((history) => askOne(history, ask, start, until, state)));
    missing.push(...answers.flatMap((answer) => answer.missing));
    const older = firstOfEach(
      answers.map(({ reports }) => reports),
      missing,
    );
    const stalenessMs = Math.max(0, ...answers.map((answer) => answer.stalenessMs));
    return { reports: merge(merge(waiting, older), recent), missing, stalenessMs };
  }

  /** Reads reports from the retained log, and records a gap if that fails. */
  async #recent(
    locationsOf: () => ReportLocation[],
    start: number,
    end: number,
    missing: Missing[],
  ): Promise<readonly Report[]> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#readLocations(locationsOf());
      } catch (error) {
        if (!(error instanceof Fault)) throw error;
        if (error.code === 'out_of_range' && attempt < TRIES) continue;
        missing.push({
          what: 'recent',
          from: start,
          ...(Number.isFinite(end) && { to: end }),
          why: error.detail,
          cause: causeOfFailure(error),
        });
        return [];
      }
    }
  }

  /** Reads several parts concurrently, so that the log's thread fetches one while another is decoded. */
  async #readLocations(locations: readonly ReportLocation[]): Promise<Report[]> {
    const inLog = locations.toSorted((a, b) => a.index - b.index);
    const size = Math.max(PART_PLACES_MIN, Math.ceil(inLog.length / PARTS_MAX));
    const parts: Promise<Report[]>[] = [];
    for (let at = 0; at < inLog.length; at += size) parts.push(this.#readPart(inLog.slice(at, at + size)));
    return (await Promise.all(parts)).flat().sort((a, b) => a.timestamp - b.timestamp);
  }

  /** Reads reports in log order. Nearby entries are fetched in a single read. */
  async #readPart(locations: readonly ReportLocation[]): Promise<Report[]> {
    const reports: Report[] = [];
    let read: readonly RetainedEntry[] = [];
    let at = 0;
    for (const place of locations) {
      while (at < read.length && (read[at] as RetainedEntry).index < place.index) at++;
      if (at === read.length) {
        read = await this.options.retained.read(place.index);
        at = 0;
      }
      const { entry, schemas } = read[at] as RetainedEntry;
      const block = blockIn(entry);
      if (block !== undefined) reports.push(block.reportAt(place.at, schemas));
    }
    return reports;
  }
}

/** Reads a host's reports in [start, until) from one target, with any gaps. Never rejects. */
async function askOne(
  history: History,
  ask: AskHistory,
  start: number,
  until: number,
  state: Pick<PartitionState, 'firstIndex'>,
): Promise<Read> {
  const check = new HistoryCheck(history, state);
  try {
    const stored = await ask(history.target, until);
    check.add(stored);
    await check.finish(start, until);
    return { reports: stored.reports, missing: check.gaps, stalenessMs: check.stalenessMs };
  } catch (error) {
    check.fail(start, until, error);
    return { reports: [], missing: check.gaps, stalenessMs: 0 };
  }
}

/**
 * Merges histories, oldest report first. For each timestamp the first write wins: a report that is not late,
 * and then the one in the earliest target. Records a gap if the order is uncertain.
 */
function firstOfEach(histories: readonly (readonly Report[])[], missing: Missing[]): readonly Report[] {
  if (histories.length === 1) return histories[0] as readonly Report[];
  const first = new Map<number, Report>();
  for (const report of histories.flat()) {
    const { timestamp, late } = report;
    const known = first.get(timestamp);
    if (known === undefined || (known.late && !late)) first.set(timestamp, report);
    else if (known.late && !sameReport(known, report))
      missing.push({
        what: 'report',
        why: `two reports have the timestamp ${timestamp}, and ${UNKNOWN_FIRST}`,
        cause: 'conflict',
      });
  }
  return [...first.values()].sort((a, b) => a.timestamp - b.timestamp);
}

/** Both lists are sorted by timestamp; on equal timestamps `recent` wins. */
function merge(older: readonly Report[], recent: readonly Report[]): readonly Report[] {
  if (older.length === 0) return recent;
  const merged: Report[] = [];
  let at = 0;
  for (const report of recent) {
    while (at < older.length && (older[at] as Report).timestamp < report.timestamp)
      merged.push(older[at++] as Report);
    if (older[at]?.timestamp === report.timestamp) at++;
    merged.push(report);
  }
  return merged.concat(older.slice(at));
}
