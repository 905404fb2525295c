/**
 * Reads the samples of many hosts of a partition for a query, without decoding their stored pages.
 *
 * 1. The parts of a host together hold every acknowledged sample in the range. A sample may be in several
 *    parts, and the earliest part wins.
 * 2. A scan never fails because of the log or a store: it reports a gap instead.
 * 3. The log is read before the store, so a concurrent flush or trim hides no sample.
 *
 * Tested by samples.spec.ts and the simulation in libs/testing/src/replica-simulation.
 */
import { Fault } from '@ringwatch/kernel';
import type { HostRecord } from '@ringwatch/partition';
import type { PageRange, SampleSeries, StoredPage } from '@ringwatch/samples';
import type { History, StorageTarget } from '../ports.ts';
import { HistoryCheck } from './history-check.ts';
import { causeOfFailure, MissingParts } from './missing.ts';
import { SampleTail, type HostSampleTail, type SampleSources } from './sample-tail.ts';
import type { ScanEnd } from './scan.ts';

export interface SampleScan extends PageRange {
  /** Hosts that have never had samples are skipped. */
  readonly hosts: readonly HostRecord[];
  /** Selects the series of the log. Default: all. */
  readonly matchesKey?: ((key: string) => boolean) | undefined;
  /** Called between steps. It yields to the event loop when a time slice ends, and throws to cancel. */
  readonly pause: () => Promise<void> | undefined;
}

/** A part of one host's samples. The parts of a host are consecutive, and the last has `isLast`. */
export interface HostSamplePart {
  readonly kind: 'host';
  readonly host: HostRecord;
  /** Whole pages as stored. They may have other series, and samples outside the range or the retention. */
  readonly pages: readonly StoredPage[];
  /**
   * The selected samples of the log, which rank after all pages. Only the last part has them. With
   * `isSchemasOnly`, their columns are empty.
   */
  readonly series: readonly SampleSeries[];
  readonly isLast: boolean;
}

export type SamplePart = HostSamplePart | ScanEnd;

/** Hosts whose first pages are requested from a shared store at once, to hide its latency. */
const HOSTS_AHEAD = 8;
/** A trim may come between locating groups and reading them; the next attempt sees the trim. */
const TAIL_ATTEMPTS = 3;

interface StoreRead {
  readonly check: HistoryCheck;
  /** The latest `storeEnd` of the hosts that were read. */
  end: number;
  /** After a failure the store is not tried again, so that its timeout is paid once. */
  failure?: { readonly error: unknown };
}

interface Pages {
  readonly pages: readonly StoredPage[];
  readonly nextStart: number | undefined;
}

const NO_PAGES: Pages = { pages: [], nextStart: undefined };

export class SampleScanner {
  readonly #gaps = new MissingParts();
  readonly #stores = new Map<StorageTarget, StoreRead>();

  constructor(
    private readonly replica: SampleSources,
    private readonly scan: SampleScan,
  ) {}

  async *parts(): AsyncGenerator<SamplePart, void, undefined> {
    const { start, pause } = this.scan;
    const hosts = this.scan.hosts.filter(({ samples }) => samples !== undefined);
    for (let next = 0; next < hosts.length;) {
      const tails = await this.#readTails(hosts, next);
      next += tails.length;
      const ahead = tails[0]?.histories[0]?.target.scope === 'shared' ? HOSTS_AHEAD : 1;
      for (let from = 0; from < tails.length; from += ahead) {
        await pause();
        const some = tails.slice(from, from + ahead);
        const firsts = await Promise.all(some.map((tail) => this.#readPages(tail, 0, start)));
        for (const [i, tail] of some.entries()) yield* this.#partsOf(tail, firsts[i] as Pages);
      }
    }
    let stalenessMs = 0;
    for (const { check, end, failure } of this.#stores.values()) {
      if (failure !== undefined) check.fail(start, end, failure.error);
      else await check.finish(start, end).catch((error: unknown) => check.fail(start, end, error));
      this.#gaps.add(check.gaps);
      stalenessMs = Math.max(stalenessMs, check.stalenessMs);
    }
    yield { kind: 'end', gaps: this.#gaps.all, stalenessMs };
  }

  /** Reads the log for as many hosts from `from` on as fit in memory; at least for one. */
  async #readTails(hosts: readonly HostRecord[], from: number): Promise<readonly HostSampleTail[]> {
    const { start, end, pause } = this.scan;
    for (let attempt = 1; ; attempt++) {
      const tail = new SampleTail(this.replica, this.scan);
      for (let i = from; i < hosts.length && !tail.isFull; i++) {
        tail.add(hosts[i] as HostRecord);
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

  async *#partsOf(tail: HostSampleTail, first: Pages): AsyncGenerator<HostSamplePart, void, undefined> {
    const { host, histories } = tail;
    let [{ pages, nextStart }, history] = [first, 0];
    while (nextStart !== undefined || history + 1 < histories.length) {
      yield { kind: 'host', host, pages, series: [], isLast: false };
      await this.scan.pause();
      if (nextStart === undefined) history++;
      ({ pages, nextStart } = await this.#readPages(tail, history, nextStart ?? this.scan.start));
    }
    yield { kind: 'host', host, pages, series: tail.series, isLast: true };
  }

  /** Never rejects. */
  async #readPages(tail: HostSampleTail, position: number, start: number): Promise<Pages> {
    const { host, histories, storeEnd: end } = tail;
    const history = histories[position];
    if (history === undefined || start >= end) return NO_PAGES;
    const read = this.#storeReadOf(history);
    read.end = Math.max(read.end, end);
    if (read.failure !== undefined) return NO_PAGES;
    const { wants, selects, isSchemasOnly } = this.scan;
    try {
      const stored = await history.target.pages?.(host.hostId, { start, end, wants, selects, isSchemasOnly });
      read.check.add(stored ?? {});
      return stored ?? NO_PAGES;
    } catch (error) {
      read.failure = { error };
      return NO_PAGES;
    }
  }

  #storeReadOf(history: History): StoreRead {
    const read = this.#stores.get(history.target) ?? {
      check: new HistoryCheck(history, this.replica.state),
      end: this.scan.start,
    };
    this.#stores.set(history.target, read);
    return read;
  }
}
