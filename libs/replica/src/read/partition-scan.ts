/**
 * Reads many hosts of a partition for a query, without decoding their packed history.
 *
 * 1. The parts of a host together hold the same reports as `RecentQuery.range` returns.
 * 2. A scan never fails because of the log or a store: it reports a gap instead.
 * 3. A scan copies bytes in short steps, and reads ahead by at most one page of each of a few hosts.
 *
 * Tested by the contract suite of the read port in libs/query.
 */
import { Fault } from '@ringwatch/kernel';
import type { StoredChunks } from '@ringwatch/metrics/internal';
import { causeOfFailure, MissingParts } from './missing.ts';
import type { History, StorageTarget } from '../ports.ts';
import type { RecentQueryOptions } from './recent-query.ts';
import { HistoryCheck } from './history-check.ts';
import { LogTail, type HostTail } from './log-tail.ts';
import { RowRank, RowRuns, type RowRun } from './row-runs.ts';
import type { HostPart, Scan, ScanPart } from './scan.ts';

/** The cells of the log that are held at once: 8 MB. */
const TAIL_CELLS_MAX = 1_000_000;
/** A trim may come between locating records and reading them; the next attempt sees the trim. */
const TAIL_ATTEMPTS = 3;
/** Hosts whose first page is requested from a shared store at once, to hide its latency. */
const HOSTS_AHEAD = 16;
/** Reports in one page of a store that has no chunks. */
const PAGE_REPORTS = 200;

interface Page extends Pick<StoredChunks, 'chunks' | 'schemas' | 'nextStart'> {
  readonly runs: readonly RowRun[];
}

interface StoreRead {
  readonly check: HistoryCheck;
  /** The latest `storeEnd` of the hosts that were read. */
  end: number;
  /** After a failure the store is not tried again, so that its timeout is paid once. */
  failure?: { readonly error: unknown };
}

const EMPTY_PAGE: Page = { chunks: [], schemas: [], runs: [], nextStart: undefined };

export class PartitionScan {
  readonly #gaps = new MissingParts();
  readonly #stores = new Map<StorageTarget, StoreRead>();

  constructor(
    private readonly replica: RecentQueryOptions,
    private readonly scan: Scan,
  ) {}

  async *parts(): AsyncGenerator<ScanPart, void, undefined> {
    for (let next = 0; next < this.scan.hosts.length;) {
      const tails = await this.#readTails(next);
      next += tails.length;
      const ahead = tails[0]?.histories[0]?.target.scope === 'shared' ? HOSTS_AHEAD : 1;
      for (let from = 0; from < tails.length; from += ahead) {
        await this.scan.pause();
        const group = tails.slice(from, from + ahead);
        const pages = await Promise.all(group.map((tail) => this.#readPage(tail, 0, this.scan.start)));
        for (const [i, tail] of group.entries()) yield* this.#partsOf(tail, pages[i] as Page);
      }
    }
    let stalenessMs = 0;
    for (const { check, end, failure } of this.#stores.values()) {
      const fail = (error: unknown): void => check.fail(this.scan.start, end, error);
      if (failure === undefined) await check.finish(this.scan.start, end).catch(fail);
      else fail(failure.error);
      this.#gaps.add(check.gaps);
      stalenessMs = Math.max(stalenessMs, check.stalenessMs);
    }
    yield { kind: 'end', gaps: this.#gaps.all, stalenessMs };
  }

  /** Reads the log for as many hosts from `from` on as fit in memory; at least for one. */
  async #readTails(from: number): Promise<readonly HostTail[]> {
    const { hosts, start, end, pause } = this.scan;
    for (let attempt = 1; ; attempt++) {
      const tail = new LogTail(this.replica, this.scan);
      for (let i = from; i < hosts.length && tail.cells < TAIL_CELLS_MAX; i++) {
        tail.add(hosts[i] as (typeof hosts)[number]);
        await pause();
      }
      try {
        await tail.read();
      } catch (error) {
        await pause(); // Rethrows a cancellation.
        if (!(error instanceof Fault)) throw error;
        if (error.code === 'out_of_range' && attempt < TAIL_ATTEMPTS) continue;
        this.#gaps.add([
          { what: 'recent', from: start, to: end, why: error.detail, cause: causeOfFailure(error) },
        ]);
      }
      return tail.hosts;
    }
  }

  async *#partsOf(tail: HostTail, first: Page): AsyncGenerator<HostPart, void, undefined> {
    const { host, histories, storeEnd, rows } = tail;
    const mayConflict = histories.length > 1 || rows.runs.some(({ rank }) => rank === RowRank.logLate);
    let [page, history] = [first, 0];
    for (;;) {
      const isLast = page.nextStart === undefined && history + 1 >= histories.length;
      const runs = isLast ? [...page.runs, ...rows.runs] : page.runs;
      yield {
        kind: 'host',
        host,
        chunks: page.chunks,
        schemas: page.schemas,
        runs,
        storeEnd,
        mayConflict,
        isLast,
      };
      if (isLast) return;
      await this.scan.pause();
      if (page.nextStart === undefined) history++;
      page = await this.#readPage(tail, history, page.nextStart ?? this.scan.start);
    }
  }

  /** Never rejects. */
  async #readPage(tail: HostTail, position: number, start: number): Promise<Page> {
    const { host, histories } = tail;
    const history = histories[position];
    // A new cluster starts on the raw tier, whose reports are slow to decode and also in packed history.
    const storeEnd = Math.min(tail.storeEnd, history?.inheritedUntil ?? Infinity);
    if (history === undefined || start >= storeEnd) return EMPTY_PAGE;
    const read = this.#storeReadOf(history);
    read.end = Math.max(read.end, storeEnd);
    if (read.failure !== undefined) return EMPTY_PAGE;
    const { target } = history;
    try {
      if (target.chunks === undefined)
        return await this.#readReports(target, read, host.hostId, start, storeEnd);
      const cache = this.scan.cacheOf?.(host, history);
      const page = await target.chunks(host.hostId, { start, end: storeEnd, wants: this.scan.wants, cache });
      read.check.add(page);
      return { ...page, runs: [] };
    } catch (error) {
      read.failure = { error };
      return EMPTY_PAGE;
    }
  }

  async #readReports(
    target: StorageTarget,
    { check }: StoreRead,
    hostId: string,
    start: number,
    end: number,
  ): Promise<Page> {
    const stored = await target.range(hostId, start, end, PAGE_REPORTS + 1);
    check.add(stored);
    const rows = new RowRuns(this.scan.columnsOf);
    for (const { schema, late, timestamp, intervalMs, values } of stored.reports.slice(0, PAGE_REPORTS))
      rows.add(schema, late ? RowRank.storeLate : RowRank.store, timestamp, intervalMs, values, 0);
    return { ...EMPTY_PAGE, runs: rows.runs, nextStart: stored.reports[PAGE_REPORTS]?.timestamp };
  }

  #storeReadOf(history: History): StoreRead {
    let read = this.#stores.get(history.target);
    if (read === undefined) {
      read = { check: new HistoryCheck(history, this.replica.state), end: this.scan.start };
      this.#stores.set(history.target, read);
    }
    return read;
  }
}
