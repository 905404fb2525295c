/**
 * The recent log entries of all hosts, from which subscriptions resume. A gateway has one buffer: the feed of
 * all hosts writes it, and the hubs of all host scopes read it.
 *
 * 1. For each partition, the buffer holds every report and deletion after `floor`, up to `head`.
 * 2. The oldest entries are evicted after REPLAY_WINDOW_MS, or earlier if their estimated size exceeds the
 *    memory limit. Eviction raises the floor.
 * 3. Deletions can follow other events of the same index, so a position at that index may or may not include
 *    them. They are stored under a fractional index, and are replayed in case of doubt. Repeating a deletion
 *    is harmless, because the host's later reports have higher indexes.
 */
import type { Clock } from '@ringwatch/kernel';
import type { Position } from '../frame.ts';
import type { LiveReport } from '../live-report.ts';

/** How long an entry is kept. */
export const REPLAY_WINDOW_MS = 60_000;
/** The default memory limit. */
export const REPLAY_BYTES_MAX = 128 * 1024 * 1024;
/** The estimated size of an entry or report without its values, and of a string without its characters. */
const OBJECT_BYTES = 400;
const STRING_BYTES = 32;
/** The step between fractional indexes (invariant 3). It is exact for indexes below 2^40. */
const INDEX_STEP = 2 ** -12;

/** The effect of one log entry: new reports, or deleted hosts. */
export interface LogEntry {
  readonly partition: number;
  readonly index: number;
  readonly reports: readonly LiveReport[];
  readonly deleted: readonly string[];
}

interface StoredEntry extends LogEntry {
  /** The order of arrival across partitions. */
  readonly sequence: number;
  readonly storedMs: number;
}

interface PartitionLog {
  /** Ascending by index. The slots before `start` are evicted. */
  entries: (StoredEntry | undefined)[];
  start: number;
  floor: number;
  head: number;
}

export class ReplayBuffer {
  #logId = '';
  #logs: PartitionLog[] = [];
  /** The latest deletion of each host. */
  readonly #deletions = new Map<string, StoredEntry>();
  /** Reference counts of schemas and label sets, which reports share and which are charged once. */
  readonly #shared = new Map<object, number>();
  #bytes = 0;
  #sequence = 0;

  constructor(
    private readonly clock: Clock,
    private readonly bytesMax = REPLAY_BYTES_MAX,
  ) {}

  /** The estimated memory that the entries use. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Discards all entries and starts another log. No position is covered until every partition is reset. */
  open(logId: string, partitions: number): void {
    for (const log of this.#logs) this.#evictAll(log);
    this.#logId = logId;
    this.#logs = Array.from({ length: partitions }, () => ({
      entries: [],
      start: 0,
      floor: Infinity,
      head: 0,
    }));
  }

  /** Discards a partition's entries, because its feed continues from a snapshot at `index`. */
  reset(partition: number, index: number): void {
    const log = this.#logs[partition];
    if (log === undefined) return;
    this.#evictAll(log);
    log.floor = index;
    log.head = index;
  }

  /**
   * Appends a complete entry. An entry without reports or deletions only advances the head. During a rewind
   * two feeds append, so an entry is ignored if the buffer has it, or has not reached `previousIndex`.
   */
  append(entry: LogEntry, previousIndex: number): void {
    const log = this.#logs[entry.partition];
    if (log === undefined || previousIndex > log.head || entry.index < log.head) return;
    if (entry.index === log.head && entry.deleted.length === 0) return;
    const last = Math.max(log.head, log.entries.at(-1)?.index ?? 0);
    const index = entry.index > log.head ? entry.index : last + INDEX_STEP;
    log.head = Math.max(log.head, entry.index);
    if (entry.reports.length + entry.deleted.length > 0) {
      const stored = { ...entry, index, sequence: this.#sequence++, storedMs: this.clock.monotonicMs() };
      log.entries.push(stored);
      for (const hostId of entry.deleted) this.#deletions.set(hostId, stored);
      this.#charge(stored, 1);
    }
    this.trim();
  }

  /** Evicts the entries that exceed the age or memory limit. */
  trim(): void {
    const oldestMs = this.clock.monotonicMs() - REPLAY_WINDOW_MS;
    for (;;) {
      const oldest = this.#earliest((log) => log.entries[log.start]);
      if (oldest === undefined || (oldest.storedMs >= oldestMs && this.#bytes <= this.bytesMax)) return;
      this.#evictFirst(this.#logs[oldest.partition] as PartitionLog);
    }
  }

  /** True if no entry after `position` has been evicted. The position may be ahead of the buffer. */
  covers({ logId, indexes }: Position): boolean {
    if (logId !== this.#logId || indexes.length !== this.#logs.length) return false;
    return this.#logs.every(({ floor }, partition) => (indexes[partition] as number) >= floor);
  }

  /** The index of the partition's last entry. */
  head(partition: number): number {
    return this.#logs[partition]?.head ?? 0;
  }

  /** Returns the earliest entry after the indexes `after`, up to and including the indexes `upTo`. */
  next(after: readonly number[], upTo: readonly number[]): LogEntry | undefined {
    return this.#earliest((log, partition) => {
      const entry = firstAfter(log, after[partition] as number);
      return entry !== undefined && entry.index < (upTo[partition] as number) + 1 ? entry : undefined;
    });
  }

  /** True if a later entry deletes the host. A host's entries are all in one partition. */
  isDeletedAfter(hostId: string, { index }: LogEntry): boolean {
    return (this.#deletions.get(hostId)?.index ?? -1) > index;
  }

  #earliest(
    candidateOf: (log: PartitionLog, partition: number) => StoredEntry | undefined,
  ): StoredEntry | undefined {
    let earliest: StoredEntry | undefined;
    for (const [partition, log] of this.#logs.entries()) {
      const entry = candidateOf(log, partition);
      if (entry !== undefined && entry.sequence < (earliest?.sequence ?? Infinity)) earliest = entry;
    }
    return earliest;
  }

  #evictAll(log: PartitionLog): void {
    while (log.start < log.entries.length) this.#evictFirst(log);
  }

  #evictFirst(log: PartitionLog): void {
    const entry = log.entries[log.start] as StoredEntry;
    log.entries[log.start++] = undefined;
    log.floor = Math.floor(entry.index);
    for (const hostId of entry.deleted) {
      if (this.#deletions.get(hostId) === entry) this.#deletions.delete(hostId);
    }
    this.#charge(entry, -1);
    if (log.start * 2 < log.entries.length) return;
    log.entries = log.entries.slice(log.start);
    log.start = 0;
  }

  /** Adds (`sign` 1) or subtracts (`sign` -1) the estimated size of an entry. */
  #charge({ reports, deleted }: LogEntry, sign: 1 | -1): void {
    let bytes = OBJECT_BYTES + stringBytes(deleted);
    for (const { hostId, values, schema, labels } of reports) {
      bytes += OBJECT_BYTES + hostId.length + 8 * values.length;
      if (this.#reference(schema, sign)) bytes += stringBytes(schema.keys);
      if (this.#reference(labels, sign)) bytes += stringBytes(Object.entries(labels).flat());
    }
    this.#bytes += sign * bytes;
  }

  /** Returns true for the first reference that is added and for the last one that is removed. */
  #reference(shared: object, sign: 1 | -1): boolean {
    const before = this.#shared.get(shared) ?? 0;
    if (before + sign === 0) return this.#shared.delete(shared);
    this.#shared.set(shared, before + sign);
    return before === 0;
  }
}

function firstAfter({ entries, start }: PartitionLog, index: number): StoredEntry | undefined {
  let low = start;
  let high = entries.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((entries[middle] as StoredEntry).index <= index) low = middle + 1;
    else high = middle;
  }
  return entries[low];
}

function stringBytes(texts: readonly string[]): number {
  return texts.reduce((bytes, text) => bytes + STRING_BYTES + text.length, 0);
}
