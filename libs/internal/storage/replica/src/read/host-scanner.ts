/**
 * Reads many hosts of a partition for a query, without decoding their stored data. Only the format knows
 * whether the data is reports or samples.
 *
 * 1. The log is read before the store, so a concurrent flush or trim hides nothing.
 * 2. A scan never fails because of the log or a store: it reports a gap instead.
 * 3. A scan copies bytes in short steps, and reads ahead by at most one segment of each of a few hosts.
 */
import { Fault } from '@ringwatch/kernel';
import type { PartitionState } from '@ringwatch/partition';
import { HistoryCheck } from './history-check.ts';
import { causeOfFailure, MissingParts } from './missing.ts';
import type { Scan, ScanEnd } from './scan.ts';
import type { History, TargetInfo } from '../target.ts';

/** A trim may come between locating data and reading it; the next attempt sees the trim. */
const TAIL_ATTEMPTS = 3;

/** One host's data in the log. The rest is in its histories. */
interface Tail {
  readonly histories: readonly History[];
}

/** A bounded part of one host's stored data. */
interface Segment {
  /** Undefined for the last segment of a history. */
  readonly nextStart: number | undefined;
}

/** Reads the tails of many hosts in one pass over the log. */
interface TailReader<Host, T> {
  readonly hosts: readonly T[];
  readonly isFull: boolean;
  readonly gaps?: MissingParts;
  add(host: Host): void;
  read(): Promise<void>;
}

export interface SegmentRead {
  readonly history: History;
  /** Receives the store's response. */
  readonly check: HistoryCheck;
  readonly start: number;
  readonly end: number;
}

export interface ScanFormat<Host, T extends Tail, S extends Segment, Part> {
  /** Hosts whose first segment is requested from a shared store at once, to hide its latency. */
  readonly hostsAhead: number;
  readonly emptySegment: S;
  openTail(): TailReader<Host, T>;
  /** The time up to which the history must be read, in Unix seconds. */
  storeEndOf(tail: T, history: History): number;
  readSegment(tail: T, read: SegmentRead): Promise<S>;
  /** The last part of a host includes its tail. */
  partOf(tail: T, segment: S, isLast: boolean): Part;
}

interface StoreRead {
  readonly check: HistoryCheck;
  /** The latest end of the ranges that were read. */
  end: number;
  /** After a failure the store is not tried again, so that its timeout is paid once. */
  failure?: { readonly error: unknown };
}

export class HostScanner<Host, T extends Tail, S extends Segment, Part> {
  readonly #gaps = new MissingParts();
  readonly #stores = new Map<TargetInfo, StoreRead>();

  constructor(
    private readonly state: PartitionState,
    private readonly scan: Pick<Scan, 'start' | 'end' | 'pause'> & { readonly hosts: readonly Host[] },
    private readonly format: ScanFormat<Host, T, S, Part>,
  ) {}

  async *parts(): AsyncGenerator<Part | ScanEnd, void, undefined> {
    const { hosts, start, pause } = this.scan;
    const { appliedIndex } = this.state;
    for (let next = 0; next < hosts.length;) {
      const tails = await this.#readTails(next);
      next += tails.length;
      const ahead = tails[0]?.histories[0]?.target.scope === 'shared' ? this.format.hostsAhead : 1;
      for (let from = 0; from < tails.length; from += ahead) {
        await pause();
        const group = tails.slice(from, from + ahead);
        const firsts = await Promise.all(group.map((tail) => this.#readSegment(tail, 0, start)));
        for (const [i, tail] of group.entries()) yield* this.#partsOf(tail, firsts[i] as S);
      }
    }
    let stalenessMs = 0;
    for (const { check, end, failure } of this.#stores.values()) {
      const fail = (error: unknown): void => check.fail(start, end, error);
      if (failure === undefined) await check.finish(start, end).catch(fail);
      else fail(failure.error);
      this.#gaps.add(check.gaps);
      stalenessMs = Math.max(stalenessMs, check.stalenessMs);
    }
    this.#reportRefills(appliedIndex);
    yield { kind: 'end', gaps: this.#gaps.all, stalenessMs };
  }

  /** A refill after `index` may have hidden the previous reports from a scan that lacks their new copies. */
  #reportRefills(index: number): void {
    const { start, end } = this.scan;
    const tombstones = this.state.seriesDeletions.tombstonesAfter(index);
    for (const { isRefill, startMs = 0, endMs = Infinity } of tombstones) {
      const from = (startMs - 1) / 1_000;
      const to = (endMs + 1) / 1_000;
      const why = 'a restore has rewritten reports during the query; retry';
      if (isRefill && from < end && start < to)
        this.#gaps.add([{ what: 'recent', from, to, why, cause: 'behind' }]);
    }
  }

  /** Reads the log for as many hosts from `from` on as fit in memory; at least for one. */
  async #readTails(from: number): Promise<readonly T[]> {
    const { hosts, start, end, pause } = this.scan;
    for (let attempt = 1; ; attempt++) {
      const tail = this.format.openTail();
      for (let i = from; i < hosts.length && !tail.isFull; i++) {
        tail.add(hosts[i] as Host);
        await pause();
      }
      try {
        await tail.read();
      } catch (error) {
        await pause(); // Rethrows a cancellation.
        if (!(error instanceof Fault)) throw error;
        if (error.code === 'out_of_range' && attempt < TAIL_ATTEMPTS) continue;
        const range = { from: start, ...(Number.isFinite(end) && { to: end }) };
        this.#gaps.add([{ what: 'recent', ...range, why: error.detail, cause: causeOfFailure(error) }]);
      }
      this.#gaps.add(tail.gaps?.all ?? []);
      return tail.hosts;
    }
  }

  async *#partsOf(tail: T, first: S): AsyncGenerator<Part, void, undefined> {
    let segment = first;
    let history = 0;
    while (segment.nextStart !== undefined || history + 1 < tail.histories.length) {
      yield this.format.partOf(tail, segment, false);
      await this.scan.pause();
      if (segment.nextStart === undefined) history++;
      segment = await this.#readSegment(tail, history, segment.nextStart ?? this.scan.start);
    }
    yield this.format.partOf(tail, segment, true);
  }

  /** Never rejects. */
  async #readSegment(tail: T, position: number, start: number): Promise<S> {
    const { format } = this;
    const history = tail.histories[position];
    if (history === undefined) return format.emptySegment;
    const end = format.storeEndOf(tail, history);
    if (start >= end) return format.emptySegment;
    const read = this.#stores.get(history.target) ?? { check: new HistoryCheck(history, this.state), end };
    this.#stores.set(history.target, read);
    read.end = Math.max(read.end, end);
    if (read.failure !== undefined) return format.emptySegment;
    try {
      return await format.readSegment(tail, { history, check: read.check, start, end });
    } catch (error) {
      read.failure = { error };
      return format.emptySegment;
    }
  }
}
