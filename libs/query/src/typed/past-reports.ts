/**
 * The newest reports of many hosts as they were at a moment of the past.
 *
 * 1. Of a host some intervals before the moment are read first, and more only when it was silent then.
 * 2. A few hosts are read at a time, and other requests are answered between them.
 * 3. A host without a report is left out. Where its reports of then are not kept any more, that is told.
 */
import { setImmediate as turn } from 'node:timers/promises';
import { justAfter, type MetricSelection, type Report } from '@ringwatch/metrics';
import { MissingParts, type Missing, type RangeAnswer, type RecentQuery } from '@ringwatch/replica';

/** Reports of a host that an answer may have: an increase needs two. */
export const COUNT_MAX = 2;
/** The newest report is older than the moment by so much at most, or by so many intervals of its host. */
const LOOK_BACK_SECONDS = 600;
const LOOK_BACK_INTERVALS = 3;
/** Intervals that are read first, besides those of the reports asked for: one of them may be late. */
const SPARE_INTERVALS = 2;
const HOSTS_AT_ONCE = 32;
const PAGE = 5_000;
const DAY_MS = 86_400_000;

export interface PastHost {
  readonly hostId: string;
  readonly intervalMs: number;
  readonly query: Pick<RecentQuery, 'range'>;
  /** How long its reports are kept, and the time by which that counts. */
  readonly retentionMs: number;
  readonly nowMs: number;
}

export interface PastMoment {
  /** Unix seconds. */
  readonly at: number;
  /** Reports of each host, at most {@link COUNT_MAX}. */
  readonly count: number;
  readonly select: MetricSelection;
}

/** Hosts in their order; of one host the newest report first. */
export async function pastReports(
  hosts: readonly PastHost[],
  moment: PastMoment,
): Promise<Omit<RangeAnswer, 'nextStart'>> {
  const reader = new PastReader(moment);
  const found: (readonly Report[])[] = [];
  const left = hosts.entries();
  const readSome = async (): Promise<void> => {
    for (const [place, host] of left) {
      found[place] = await reader.newestOf(host);
      await turn();
    }
  };
  await Promise.all(Array.from({ length: HOSTS_AT_ONCE }, readSome));
  return { reports: found.flat(), missing: reader.lacks.all, stalenessMs: reader.stalenessMs };
}

/** Reads host after host, and gathers what all answers lack. */
class PastReader {
  readonly lacks = new MissingParts();
  stalenessMs = 0;

  constructor(private readonly moment: PastMoment) {}

  /** The newest first. */
  async newestOf(host: PastHost): Promise<readonly Report[]> {
    const { at, count, select } = this.moment;
    const intervalSeconds = host.intervalMs / 1_000;
    const oldest = at - Math.max(LOOK_BACK_SECONDS, LOOK_BACK_INTERVALS * intervalSeconds);
    const near = at - (count + SPARE_INTERVALS) * intervalSeconds;
    let reports = await this.#lastOf(host, near, justAfter(at));
    if (reports.length < count && oldest < near)
      reports = [...(await this.#lastOf(host, oldest, near)), ...reports].slice(-count);
    if ((reports.at(-1)?.timestamp ?? -Infinity) < oldest) {
      this.lacks.add(expired(host, at));
      return [];
    }
    return reports.map((report) => select.apply(report)).toReversed();
  }

  /** The last reports with start <= timestamp < end, as many as are asked for, oldest first. */
  async #lastOf({ hostId, query }: PastHost, start: number, end: number): Promise<readonly Report[]> {
    const { count, select } = this.moment;
    let last: readonly Report[] = [];
    for (let from: number | undefined = Math.max(0, start); from !== undefined;) {
      const page: RangeAnswer = await query.range(hostId, from, end, PAGE, select);
      last = [...last, ...page.reports.slice(-count)].slice(-count);
      this.lacks.add(page.missing);
      this.stalenessMs = Math.max(this.stalenessMs, page.stalenessMs);
      from = page.nextStart;
    }
    return last;
  }
}

/** What is not kept any more of the time `at`. */
function expired({ retentionMs, nowMs }: PastHost, at: number): readonly Missing[] {
  const to = (nowMs - retentionMs) / 1_000;
  if (at >= to) return [];
  const days = Number((retentionMs / DAY_MS).toFixed(2));
  return [{ what: 'history', to, why: `reports are kept for ${days} ${days === 1 ? 'day' : 'days'}` }];
}
