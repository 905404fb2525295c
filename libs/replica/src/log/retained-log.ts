/**
 * The recent past of one partition: its applied entries from the first retained one on. The newest are in
 * memory, the others are read back from the log.
 *
 * 1. The memory is shared by the partitions of a process (`EntryCache`): the oldest entry of all leaves
 *    first.
 * 2. What became of each report is known of every retained entry, read back or not.
 */
import { assert, Fault } from '@ringwatch/kernel';
import {
  gatherBlock,
  type Block,
  type KnowsSchema,
  type Report,
  type Schema,
  type Selection,
} from '@ringwatch/metrics';
import {
  ForgetStatus,
  readEntry,
  ReportStatus,
  type AppliedEntry,
  type Entry,
  type PartitionState,
} from '@ringwatch/partition';
import type { EntryCache } from './entry-cache.ts';
import { Ledger } from './ledger.ts';
import type { LogEntry, ReplicaLog } from '../ports.ts';

/** Bytes that a reader is given at a time: it makes objects of all their reports. */
const READ_BYTES = 128 * 1024;
/** A look into the log's files is worth more. */
const READ_BACK_BYTES = 1024 * 1024;

/** An applied entry with the schemas of its block, when it carries reports. */
export interface RetainedEntry extends AppliedEntry {
  readonly schemas: readonly Schema[];
}

export class RetainedLog {
  readonly ledger = new Ledger();
  #newestReports = 0;
  /** The newest entries, without gaps, by index. */
  readonly #cached = new Map<number, { readonly entry: RetainedEntry; readonly bytes: number }>();
  /** First index from which on all entries are in memory. */
  #cachedFrom: number;
  /** Statuses of the retained entries in which not everything was accepted. */
  readonly #odd = new Map<number, Uint8Array>();

  constructor(
    private readonly state: PartitionState,
    private readonly log: ReplicaLog,
    private readonly cache: EntryCache,
  ) {
    this.#cachedFrom = state.appliedIndex + 1;
  }

  /** First index that is retained. */
  get firstIndex(): number {
    return this.state.firstIndex;
  }

  /** Index of the newest entry that has reports. */
  get newestReports(): number {
    return this.#newestReports;
  }

  /** Takes in the entry that was just applied. */
  add(applied: AppliedEntry, bytes: number): RetainedEntry {
    const entry = { ...applied, schemas: this.#schemasOf(applied) };
    this.ledger.append(applied.index, this.state.timeMs, bytes);
    if (blockIn(applied.entry) !== undefined) this.#newestReports = applied.index;
    if (applied.statuses.some((status) => status !== 0)) this.#odd.set(applied.index, applied.statuses);
    this.#cached.set(applied.index, { entry, bytes });
    this.cache.add(this, bytes);
    if (applied.entry.kind === 'trim') this.#forget();
    return entry;
  }

  /** What became of the reports of a retained entry; undefined: all were accepted. */
  statusesOf(index: number): Uint8Array | undefined {
    return this.#odd.get(index);
  }

  /** For the cache: lets the oldest entry in memory go. @returns its bytes; 0 when there is none. */
  evict(): number {
    for (const [index, { bytes }] of this.#cached) {
      this.#cached.delete(index);
      this.#cachedFrom = index + 1;
      return bytes;
    }
    return 0;
  }

  /**
   * Entries from `from` on, in order, as many as are at hand and have about `bytesMax`; none only when there
   * is none.
   * @throws {Fault} `out_of_range` when `from` is not retained any more, `unavailable`.
   */
  async read(from: number, bytesMax = READ_BYTES): Promise<readonly RetainedEntry[]> {
    if (from >= this.#cachedFrom) return this.#readCached(from, bytesMax);
    // The log may begin with entries of its own, and need not have those before the first of ours.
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
    const count = blockIn(entry)?.count ?? 0;
    const applied = { index, entry, statuses: this.statusesOf(index) ?? new Uint8Array(count) };
    return { ...applied, schemas: this.#schemasOf(applied) };
  }

  /** Without its keys where it is lost: reports of it count nowhere. */
  #schemasOf({ entry }: AppliedEntry): readonly Schema[] {
    return (blockIn(entry)?.schemas ?? []).map((named) => {
      const hash = named.hash.toString('hex');
      return this.state.schemas.get(hash) ?? { hash, keys: [] };
    });
  }

  #forget(): void {
    this.ledger.dropBefore(this.firstIndex);
    for (const index of this.#odd.keys()) {
      if (index >= this.firstIndex) break;
      this.#odd.delete(index);
    }
  }
}

/** A trim came first: the reader has to look again at what is retained. */
function gone(index: number): Fault {
  return new Fault('out_of_range', `entry ${index} is not retained any more`, { reason: 'not_retained' });
}

/** True of a host, and of what the log has of it at an index. */
export type TakesHost = (hostId: string, index: number) => boolean;

/** The reports of an entry, be they new or logged again. */
export function blockIn(entry: Entry): Block | undefined {
  return entry.kind === 'reports' || entry.kind === 'carried' ? entry.block : undefined;
}

/** True when an entry has new reports that count, accepted or late. */
export function hasReports({ entry, statuses }: AppliedEntry): boolean {
  return entry.kind === 'reports' && statuses.some(counts);
}

function counts(status: number): boolean {
  return status === ReportStatus.accepted || status === ReportStatus.late;
}

/** What {@link reportsOf} tells, as a block. `knows`: see `gatherBlock`. */
export function blockOf({ entry, statuses, schemas }: RetainedEntry, knows: KnowsSchema): Buffer {
  assert(entry.kind === 'reports', 'only reports are told as a block');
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

/** The records of an entry that count and whose host `takes` holds for; none: an empty list. */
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

/**
 * The reports of an entry that count, accepted ones and late ones marked so; with `takes` those of its hosts.
 */
export function reportsOf({ entry, index, statuses, schemas }: RetainedEntry, takes?: TakesHost): Report[] {
  const reports: Report[] = [];
  const block = blockIn(entry);
  if (block === undefined) return reports;
  for (let at = block.start, i = 0; at < block.end; at = block.next(at), i++) {
    const status = statuses[i];
    if (takes?.(block.hostIdAt(at), index) === false) continue;
    if (status === ReportStatus.accepted) reports.push(block.reportAt(at, schemas));
    else if (status === ReportStatus.late) reports.push({ ...block.reportAt(at, schemas), late: true });
  }
  return reports;
}

/** The hosts that an entry forgot. */
export function forgottenHosts({ entry, statuses }: AppliedEntry): string[] {
  if (entry.kind !== 'forget') return [];
  return entry.body.hostIds.filter((_, i) => statuses[i] !== ForgetStatus.kept);
}
