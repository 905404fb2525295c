/**
 * Reads of one host: the recent past from the retained log, what lies before from the history, merged by
 * timestamp.
 *
 * 1. The retained log has what was acknowledged and is not flushed yet. Of a late report's key the history
 *    may have another content, which then came first and wins.
 * 2. It has everything of a host that is dated after the newest report that was forgotten of it; the history
 *    is asked only for what lies before.
 * 3. What cannot be read is told with its range and its reason: an answer is complete or says what it lacks.
 * 4. Of a host that was forgotten the history is not asked before it has forgotten it too.
 * 5. A host whose route has changed may have a history in several places; what came first wins there, too. Of
 *    two late reports for one time that is not known, and is told.
 */
import { Fault } from '@ringwatch/kernel';
import { justAfter, sameReport, type MetricSelection, type Report } from '@ringwatch/metrics';
import type { PartitionState, Place } from '@ringwatch/partition';
import type { LateReports } from '../log/late-reports.ts';
import type { Missing } from './missing.ts';
import type { History, StorageTarget, StoredRange } from '../ports.ts';
import { HistoryCheck, isReadable } from './history-check.ts';
import { blockIn, type RetainedEntry, type RetainedLog } from '../log/retained-log.ts';

/** A trim may come between the index and the log; the second look sees it. */
const TRIES = 3;
/** Parts of a range that are read back at once, and the places that are worth one. */
const PARTS_MAX = 4;
const PART_PLACES_MIN = 200;

/** Both came late, and the host went to another place between them, or back. */
const UNKNOWN_FIRST = 'it is not known which came first';

export interface RangeAnswer {
  /** Oldest first. */
  readonly reports: readonly Report[];
  /** Where to go on when the limit was reached, Unix seconds. */
  readonly nextStart: number | undefined;
  readonly missing: readonly Missing[];
  /** What came into the history since then may be missing, milliseconds; 0: nothing is. */
  readonly stalenessMs: number;
}

export interface RecentQueryOptions {
  readonly state: PartitionState;
  readonly retained: RetainedLog;
  readonly late: LateReports;
  /** Where the history of a host may be, the place that had it first at the front. */
  readonly historiesOf: (hostId: string) => readonly History[];
}

type Read = Omit<RangeAnswer, 'nextStart'>;

/** Asks a history for what it has before `until`, Unix seconds. */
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
    // Another one may have come before a late one: see 1.
    const isCertain = reports[0]?.late === false;
    return { reports, nextStart: undefined, missing: isCertain ? [] : missing, stalenessMs };
  }

  /**
   * Reports of `hostId` with start <= timestamp < end (Unix seconds), oldest first, at most `limit`. What
   * `select` leaves out may be left out.
   */
  async range(
    hostId: string,
    start: number,
    end: number,
    limit: number,
    select?: MetricSelection,
  ): Promise<RangeAnswer> {
    // One more than the limit tells whether anything follows.
    const ask: AskHistory = async (target, until) => {
      const stored = await target.range(hostId, start, until, limit + 1, select);
      // Some stores narrow them, and some do not: what they have is compared.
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
    const read = (placesOf: () => Place[]): Promise<readonly Report[]> =>
      this.#recent(placesOf, start, end, missing);
    const recent = await read(() => state.placesOf(hostId, start, end, limit));
    const lateOnes = await read(() => late.placesOf(hostId, start, end, limit, state.appliedIndex));
    const waiting = lateOnes.map((report) => ({ ...report, late: true }));
    // A trim may have come meanwhile: what it let go of is asked for below.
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

  /** From the log, entry by entry. */
  async #recent(
    placesOf: () => Place[],
    start: number,
    end: number,
    missing: Missing[],
  ): Promise<readonly Report[]> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#readPlaces(placesOf());
      } catch (error) {
        if (!(error instanceof Fault)) throw error;
        if (error.code === 'out_of_range' && attempt < TRIES) continue;
        missing.push({
          what: 'recent',
          from: start,
          ...(Number.isFinite(end) && { to: end }),
          why: error.detail,
        });
        return [];
      }
    }
  }

  /** In a few parts at once: while one is looked at, the log's thread reads the next. */
  async #readPlaces(places: readonly Place[]): Promise<Report[]> {
    const inLog = places.toSorted((a, b) => a.index - b.index);
    const size = Math.max(PART_PLACES_MIN, Math.ceil(inLog.length / PARTS_MAX));
    const parts: Promise<Report[]>[] = [];
    for (let at = 0; at < inLog.length; at += size) parts.push(this.#readPart(inLog.slice(at, at + size)));
    return (await Promise.all(parts)).flat().sort((a, b) => a.timestamp - b.timestamp);
  }

  /** Entry by entry; those that lie close together are read in one go. */
  async #readPart(places: readonly Place[]): Promise<Report[]> {
    const reports: Report[] = [];
    let read: readonly RetainedEntry[] = [];
    let at = 0;
    for (const place of places) {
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

/** What a history has of a host, from `start` on and before `until`, and what it lacks; never rejects. */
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
 * Of several for one time the one that came first: no late one, and of the first place. Oldest first. Where
 * that is not certain it is told.
 */
function firstOfEach(histories: readonly (readonly Report[])[], missing: Missing[]): readonly Report[] {
  if (histories.length === 1) return histories[0] as readonly Report[];
  const first = new Map<number, Report>();
  for (const report of histories.flat()) {
    const { timestamp, late } = report;
    const known = first.get(timestamp);
    if (known === undefined || (known.late && !late)) first.set(timestamp, report);
    else if (known.late && !sameReport(known, report))
      missing.push({ what: 'report', why: `of ${timestamp} there are two, and ${UNKNOWN_FIRST}` });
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
