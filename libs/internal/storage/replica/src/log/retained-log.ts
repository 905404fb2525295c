/**
 * The applied entries of one partition, from the first retained index onwards. The newest are cached in
 * memory, and the others are read back from the log.
 *
 * 1. The partitions of a process share the cache (`EntryCache`), which evicts the oldest entry overall.
 * 2. The status of every report in a retained entry is known, whether or not the entry is cached.
 */
import { assert, Fault } from '@ringwatch/kernel';
import {
  gatherBlock,
  readSharedLabels,
  type Block,
  type KnowsSchema,
  type Report,
  type Schema,
  type Selection,
} from '@ringwatch/metrics';
import {
  DeleteStatus,
  readEntry,
  ReportStatus,
  type AppliedEntry,
  type Entry,
  type PartitionState,
} from '@ringwatch/partition';
import type { EntryCache } from './entry-cache.ts';
import { Ledger } from './ledger.ts';
import { SampleIndex } from './sample-index.ts';
import type { LogEntry, ReplicaLog } from '../ports.ts';

/** The default size of one read. It is small because the reader creates an object for every report. */
export const READ_BYTES = 128 * 1024;
/** The minimum size of a read from the log's files, which has a higher fixed cost. */
const READ_BACK_BYTES = 1024 * 1024;

/** A subscriber usually resumes, and a dashboard refreshes, within this time. */
export const RECENT_MS = 60_000;
/** A burst, such as the buffers of a returning fleet, would leave its peak in the allocator for good. */
const RECENT_BYTES_MAX = 256 * 1024;

/** An applied entry with the schemas of its block, when it carries reports. */
export interface RetainedEntry extends AppliedEntry {
  readonly schemas: readonly Schema[];
}

export class RetainedLog {
  readonly ledger = new Ledger();
  readonly samples: SampleIndex;
  /**
   * False if no entry was read for RECENT_MS. Cached entries outlive the young generation, so they cause
   * full collections.
   */
  hasReaders = true;
  #newestReports = 0;
  /** The newest entries, without gaps, by index. */
  readonly #cached = new Map<number, { readonly entry: RetainedEntry; readonly bytes: number }>();
  /** All entries from this index onwards are cached. */
  #cachedFrom: number;
  /** The first entry within RECENT_MS and RECENT_BYTES_MAX. */
  #recentFrom = 0;
  /** Whether any entry was read since the last maintenance, and whether a query read older entries. */
  #isRead = true;
  #isQueried = false;
  #readMs = -Infinity;
  #queriedMs = -Infinity;
  /** The statuses of the retained entries that have a report with a status other than `accepted`. */
  readonly #statuses = new Map<number, Uint8Array>();

  constructor(
    private readonly state: PartitionState,
    private readonly log: ReplicaLog,
    private readonly cache: EntryCache,
  ) {
    this.#cachedFrom = state.appliedIndex + 1;
    this.samples = new SampleIndex(state);
  }

  /** First index that is retained. */
  get firstIndex(): number {
    return this.state.firstIndex;
  }

  /** Index of the newest entry that has reports or samples. */
  get newestReports(): number {
    return this.#newestReports;
  }

  /** Adds the entry that was just applied. */
  add(applied: AppliedEntry, bytes: number, isCached = true): RetainedEntry {
    const entry = { ...applied, schemas: this.#schemasOf(applied) };
    this.ledger.append(applied.index, this.state.timeMs, bytes);
    if ('block' in applied.entry) this.#newestReports = applied.index;
    this.samples.add(applied);
    if (applied.statuses.some((status) => status !== 0)) this.#statuses.set(applied.index, applied.statuses);
    if (isCached) {
      this.#cached.set(applied.index, { entry, bytes });
      this.cache.add(this, bytes);
    } else {
      this.#uncacheBefore(Infinity);
      this.#cachedFrom = applied.index + 1;
    }
    if (applied.entry.kind === 'trim') this.#dropTrimmed();
    return entry;
  }

  /** Returns the report statuses of a retained entry, or undefined if all were accepted. */
  statusesOf(index: number): Uint8Array | undefined {
    return this.#statuses.get(index);
  }

  isCached(index: number): boolean {
    return index >= this.#cachedFrom;
  }

  /**
   * Frees the entries up to `index` that a local store serves instead, once subscribers have had them. It
   * frees the later entries too unless queries read them: the head serves most queries, and a flush reads
   * each entry only once.
   */
  uncacheFlushed(index: number, nowMs: number): void {
    if (this.#isQueried) this.#queriedMs = nowMs;
    if (this.#isRead) this.#readMs = nowMs;
    this.#isQueried = false;
    this.#isRead = false;
    this.hasReaders = nowMs - this.#readMs < RECENT_MS;
    const { ledger, state } = this;
    const byAge = ledger.since(nowMs - RECENT_MS) ?? state.appliedIndex + 1;
    this.#recentFrom = Math.max(byAge, ledger.newest(RECENT_BYTES_MAX) ?? state.appliedIndex);
    const keepsUnflushed = nowMs - this.#queriedMs < RECENT_MS;
    this.#uncacheBefore(keepsUnflushed ? Math.min(index + 1, this.#recentFrom) : this.#recentFrom);
  }

  /** Evicts the oldest cached entry, for `EntryCache`. @returns its size in bytes, or 0 if there is none. */
  evict(): number {
    if (this.#cached.size === 0) return 0;
    // An iterator would skip all slots that earlier evictions have emptied. Raft's own entries leave gaps.
    while (!this.#cached.has(this.#cachedFrom)) this.#cachedFrom++;
    const bytes = this.#cached.get(this.#cachedFrom)?.bytes as number;
    this.#cached.delete(this.#cachedFrom);
    this.#cachedFrom++;
    return bytes;
  }

  /**
   * Reads about `bytesMax` of entries from index `from` onwards. The result is empty only if there are none.
   * @throws {Fault} `out_of_range` if `from` has been trimmed; `unavailable`.
   */
  async read(
    from: number,
    bytesMax = READ_BYTES,
    purpose: 'query' | 'flush' | 'feed' = 'query',
  ): Promise<readonly RetainedEntry[]> {
    this.#isRead = true;
    this.hasReaders = true;
    if (purpose === 'query' && from < this.#recentFrom) this.#isQueried = true;
    if (from >= this.#cachedFrom) return this.#readCached(from, bytesMax);
    // The log may start with Raft's own entries, and may have dropped those before our first entry.
    const begin = Math.max(from, this.ledger.first ?? from);
    const read = await this.log.read(begin, Math.max(bytesMax, READ_BACK_BYTES));
    if (from < this.firstIndex) throw gone(from);
    return read.map((entry) => this.#restored(entry));
  }

  #readCached(from: number, bytesMax: number): RetainedEntry[] {
    const entries: RetainedEntry[] = [];
    let bytes = 0;
    for (let index = from; index <= this.state.appliedIndex; index++) {
      const cached = this.#cached.get(index);
      if (cached === undefined) continue;
      entries.push(cached.entry);
      bytes += cached.bytes;
      if (bytes >= bytesMax) break;
    }
    return entries;
  }

  #restored({ index, data }: LogEntry): RetainedEntry {
    const entry = readEntry(data);
    const count = 'block' in entry ? entry.block.count : 0;
    const applied = { index, entry, statuses: this.statusesOf(index) ?? new Uint8Array(count) };
    return { ...applied, schemas: this.#schemasOf(applied) };
  }

  /** A missing schema is returned without keys. Its reports are not counted anywhere. */
  #schemasOf({ entry }: AppliedEntry): readonly Schema[] {
    return (blockIn(entry)?.schemas ?? []).map(
      ({ hex }) => this.state.schemas.get(hex) ?? { hash: hex, keys: [] },
    );
  }

  #uncacheBefore(end: number): void {
    for (const index of this.#cached.keys()) {
      if (index >= end) break;
      this.cache.drop(this);
    }
  }

  #dropTrimmed(): void {
    this.ledger.dropBefore(this.firstIndex);
    this.samples.trim(this.firstIndex);
    this.#uncacheBefore(this.firstIndex);
    for (const index of this.#statuses.keys()) {
      if (index >= this.firstIndex) break;
      this.#statuses.delete(index);
    }
  }
}

/** The fault for a read that raced with a trim. The reader must check the retained range again. */
export function gone(index: number): Fault {
  return new Fault('out_of_range', `entry ${index} is not retained any more`, { reason: 'not_retained' });
}

/** A filter on a host's reports at a log index. */
export type TakesHost = (hostId: string, index: number) => boolean;

/** Returns the reports of an entry, whether they are new or carried copies. */
export function blockIn(entry: Entry): Block | undefined {
  return entry.kind === 'reports' || entry.kind === 'carried' ? entry.block : undefined;
}

/** True if an entry has new reports with the status `accepted` or `late`. */
export function hasReports({ entry, statuses }: AppliedEntry): boolean {
  return entry.kind === 'reports' && statuses.some(counts);
}

function counts(status: number): boolean {
  return status === ReportStatus.accepted || status === ReportStatus.late;
}

/** Returns the same reports as {@link reportsOf}, as a block. For `knows`, see `gatherBlock`. */
export function blockOf({ entry, statuses, schemas }: RetainedEntry, knows: KnowsSchema): Buffer {
  assert(entry.kind === 'reports', 'only a reports entry can be encoded as a block');
  const { block } = entry;
  const records: number[] = [];
  const late: number[] = [];
  for (let at = block.start, i = 0; at < block.end; at = block.next(at), i++) {
    if (!counts(statuses[i] as number)) continue;
    if (statuses[i] === ReportStatus.late) late.push(records.length);
    records.push(at);
  }
  return gatherBlock([{ block, schemas, records }], { knows, late });
}

/** Returns the accepted and late records of an entry that pass `takes`, or an empty list. */
export function countedRecords(
  { entry, index, statuses, schemas }: RetainedEntry,
  takes: TakesHost,
): readonly Selection[] {
  const block = blockIn(entry);
  const records: number[] = [];
  if (block === undefined) return [];
  for (let at = block.start, i = 0; at < block.end; at = block.next(at), i++)
    if (counts(statuses[i] as number) && takes(block.hostIdAt(at), index)) records.push(at);
  return records.length === 0 ? [] : [{ block, schemas, records }];
}

/** Returns the accepted and late reports of an entry, the latter with `late` set. `takes` filters by host. */
export function reportsOf({ entry, index, statuses, schemas }: RetainedEntry, takes?: TakesHost): Report[] {
  const reports: Report[] = [];
  const block = blockIn(entry);
  if (block === undefined) return reports;
  for (let at = block.start, i = 0; at < block.end; at = block.next(at), i++) {
    const status = statuses[i] as number;
    if (takes?.(block.hostIdAt(at), index) === false) continue;
    if (!counts(status)) continue;
    // A chunk encodes the labels again whenever their object changes.
    const report = block.reportAt(at, schemas, readSharedLabels);
    reports.push(status === ReportStatus.late ? { ...report, late: true } : report);
  }
  return reports;
}

/** Returns the hosts that an entry deleted. */
export function deletedHosts({ entry, statuses }: AppliedEntry): string[] {
  if (entry.kind !== 'forget') return [];
  return entry.body.hostIds.filter((_, i) => statuses[i] !== DeleteStatus.kept);
}
