/**
 * The partition's state machine: entries in, the outcome of each report out. Pure: it looks at the entry and
 * the state only, so all replicas that applied the same entries answer alike, whenever they restarted.
 *
 * 1. (host, timestamp) is a report's key: equal content again is a duplicate, other content a conflict; the
 *    first stays.
 * 2. The log is retained from `firstIndex` on, which only a trim moves. A report is late when it is not dated
 *    after the newest report of its host that was forgotten: then only the history knows whether it was
 *    there.
 * 3. A trim never passes what a shared storage target that is in use has not acknowledged, unless it was
 *    logged again: then it is as if it had come just now, but for what was deleted meanwhile.
 * 4. Time goes back by a clock entry only. Quotas count by the hour of the entry's time.
 * 5. An entry names by hash what the state knows. If it does not, those reports are refused; the entry is
 *    applied all the same.
 *
 * Tested against a model in partition-state.spec.ts. Hot path: it mutates what it owns.
 */
import { assert } from '@ringwatch/kernel';
import type { Block } from '@ringwatch/metrics';
import {
  readEntry,
  type Entry,
  type ForgetHosts,
  type PartitionSettings,
  type StorageRouting,
  type TrimLog,
  type Watermark,
} from './entry.ts';
import { recordFingerprint, seedOf } from './fingerprint.ts';
import { newHost, observe, setLatestSchema, type HostRecord } from './host.ts';
import { HostTable } from './host-table.ts';
import { LoggedSchemas, type KnownSchema } from './schema-table.ts';
import { MAIN_CLUSTER, StorageRoutes } from './storage-routes.ts';
import type { Place } from './timeline.ts';

/** What became of one report. The numbers are stored nowhere. */
export const ReportStatus = {
  accepted: 0,
  duplicate: 1,
  conflict: 2,
  late: 3,
  hostQuota: 4,
  schemaQuota: 5,
  schemaLost: 6,
  /** It was not logged: too much waits for its storage cluster. */
  storeBehind: 7,
} as const;
export type ReportStatus = (typeof ReportStatus)[keyof typeof ReportStatus];

/** What became of a host that was to be forgotten. */
export const ForgetStatus = { forgotten: 0, kept: 1 } as const;

/** An applied entry with the outcome of each of its reports. */
export interface AppliedEntry {
  readonly index: number;
  readonly entry: Entry;
  /** A {@link ReportStatus} per report, a {@link ForgetStatus} per host to forget; else empty. */
  readonly statuses: Uint8Array;
}

/** What the records of one entry share. */
interface EntrySchema {
  readonly schema: KnownSchema;
  readonly seed: number;
}

/** A host that someone deleted. */
export interface DeletedHost {
  readonly hostId: string;
  readonly by: string;
  /** Of the leader, Unix milliseconds. */
  readonly timeMs: number;
}

const HOUR_MS = 3_600_000;
export const FORGOTTEN_MAX = 10_000;
/** Of each partition. */
export const DELETIONS_MAX = 1_000;
const NO_STATUSES = new Uint8Array(0);
const NEW_TARGET = { identity: { server: '', data: '' }, flushed: 0, believed: 0 };

export class PartitionState {
  readonly hosts = new HostTable();
  readonly schemas = new LoggedSchemas();
  /** Which storage cluster has what of which host. */
  routes = new StorageRoutes();
  /** What each storage target has. */
  readonly targets = new Map<string, Watermark>();
  /**
   * Index of the entry that forgot a host last, ascending: of those that are retained, of those that a
   * storage target has not heard of, and of the newest {@link FORGOTTEN_MAX} hosts, for a store may come back
   * with an older copy of its data.
   */
  readonly forgotten = new Map<string, number>();
  /** Hosts that someone deleted, the oldest first: the last {@link DELETIONS_MAX}. */
  deletions: readonly DeletedHost[] = [];
  appliedIndex = 0;
  /** First index that is retained. */
  firstIndex = 1;
  /** Time of the newest entry, Unix milliseconds. */
  timeMs = 0;
  conflicts = 0;
  /** Hosts first seen in the hour (since the epoch) of the newest one. */
  newHosts = { hour: 0, count: 0 };
  /** Told of a host before it changes or goes, while a snapshot is being written. */
  beforeChange: ((host: HostRecord) => void) | undefined;

  settings: PartitionSettings;

  /** Routes come by the log only: replicas must not begin with different ones. */
  constructor({ newHostsPerHourMax, newSchemasPerHostHourMax }: PartitionSettings) {
    this.settings = { newHostsPerHourMax, newSchemasPerHostHourMax };
  }

  /**
   * Applies the next entry; its index may leave some out. @throws {Fault} as {@link readEntry}; the state is
   * as before then.
   */
  apply(index: number, bytes: Buffer): AppliedEntry {
    assert(index > this.appliedIndex, `entry ${index} comes after ${this.appliedIndex}`);
    const entry = readEntry(bytes);
    this.appliedIndex = index;
    this.timeMs = entry.kind === 'clock' ? entry.timeMs : Math.max(this.timeMs, entry.timeMs);
    return { index, entry, statuses: this.#applyEntry(index, entry) };
  }

  #applyEntry(index: number, entry: Entry): Uint8Array {
    switch (entry.kind) {
      case 'reports':
        return this.#applyReports(index, entry.block);
      case 'forget':
        return this.#forget(index, entry.body);
      case 'carried':
        return this.#applyCarried(index, entry.asOf, entry.block);
      case 'settings':
        this.settings = entry.body;
        this.#route(index, entry.body.storage);
        return NO_STATUSES;
      case 'watermark':
        this.targets.set(entry.body.target, entry.body);
        return NO_STATUSES;
      case 'trim':
        this.#trim(entry.body);
        return NO_STATUSES;
      case 'clock':
        this.#setBack();
        return NO_STATUSES;
    }
  }

  /** No host was heard of later than now. */
  #setBack(): void {
    for (const host of this.hosts.values()) {
      if (host.lastSeenMs <= this.timeMs) continue;
      this.beforeChange?.(host);
      host.lastSeenMs = this.timeMs;
    }
  }

  /** A place that comes into use needs nothing of what was logged before, but has to hear of deletions. */
  #route(index: number, { routes = [], layout }: Partial<StorageRouting> = {}): void {
    const before = this.routes.places;
    if (!this.routes.change({ since: index, sinceMs: this.timeMs, routes, layout })) return;
    // A store that others write to already knows the log by its present name.
    const ends = Math.max(0, ...Array.from(this.targets.values(), (mark) => mark.ends ?? 0));
    for (const place of this.routes.places) {
      if (before.includes(place)) continue;
      const target = targetOf(place, '');
      const known = { ...NEW_TARGET, ...this.targets.get(target), ...(ends > 0 && { ends }) };
      this.targets.set(target, { ...known, target, carried: index });
    }
  }

  /**
   * Up to where the log may be trimmed: first index that a storage target still needs. `main` is the main
   * one; undefined: none is shared.
   */
  trimMax(main: string | undefined): number {
    const needed = this.#leastOf(main, ({ flushed, carried = 0 }) => Math.max(flushed, carried));
    return Math.min(this.appliedIndex, needed + 1);
  }

  /** The least of what the shared storage targets have; Infinity where none is known. */
  #leastOf(main: string | undefined, has: (watermark: Watermark) => number): number {
    if (main === undefined) return Infinity;
    const known = this.routes.places.flatMap((place) => this.targets.get(targetOf(place, main)) ?? []);
    return Math.min(...known.map(has));
  }

  /**
   * Where the retained reports of a host lie with start <= timestamp < end, oldest first, at most `limit`.
   */
  placesOf(hostId: string, start: number, end: number, limit: number): Place[] {
    const host = this.hosts.get(hostId);
    if (host === undefined) return [];
    this.#beforeUse(host);
    return host.timeline.range(start, end, limit, this.appliedIndex);
  }

  /**
   * All reports of a host that are dated after this are retained, Unix seconds; Infinity: only the history
   * knows.
   */
  retainedAfter(hostId: string): number {
    const host = this.hosts.get(hostId);
    if (host === undefined) return Number.POSITIVE_INFINITY;
    this.#beforeUse(host);
    return host.timeline.retainedAfter;
  }

  /**
   * The greatest timestamp of a report that is not retained any more, Unix seconds; -Infinity: none was
   * forgotten.
   */
  forgottenUntil(): number {
    let until = Number.NEGATIVE_INFINITY;
    for (const host of this.hosts.values()) {
      this.#beforeUse(host);
      until = Math.max(until, host.timeline.forgotten);
    }
    return until;
  }

  #trim({ before, target, keepsRoutes = false }: TrimLog): void {
    this.firstIndex = Math.max(this.firstIndex, Math.min(before, this.trimMax(target)));
    this.schemas.trim(this.firstIndex);
    if (!keepsRoutes)
      this.routes.trim(this.firstIndex, this.timeMs - (this.settings.storage?.historyMs ?? 0));
    const unheard = this.#leastOf(target, ({ flushed }) => flushed) + 1;
    for (const [hostId, index] of this.forgotten) {
      if (this.forgotten.size <= FORGOTTEN_MAX || index >= Math.min(this.firstIndex, unheard)) break;
      this.forgotten.delete(hostId);
    }
  }

  /** The condition is looked at here again: a host may have reported since its end was proposed. */
  #forget(
    index: number,
    { hostIds, silentBeforeMs = Number.POSITIVE_INFINITY, by }: ForgetHosts,
  ): Uint8Array {
    return Uint8Array.from(hostIds, (hostId) => {
      const host = this.hosts.get(hostId);
      if (host === undefined || host.lastSeenMs >= silentBeforeMs) return ForgetStatus.kept;
      this.beforeChange?.(host);
      setLatestSchema(host, undefined);
      this.hosts.remove(hostId);
      this.forgotten.delete(hostId);
      this.forgotten.set(hostId, index);
      if (by !== undefined)
        this.deletions = [...this.deletions.slice(1 - DELETIONS_MAX), { hostId, by, timeMs: this.timeMs }];
      return ForgetStatus.forgotten;
    });
  }

  #applyReports(index: number, block: Block): Uint8Array {
    const statuses = new Uint8Array(block.count);
    const schemas = this.#schemasOf(index, block);
    for (let at = block.start, i = 0; at < block.end; at = block.next(at), i++) {
      const named = schemas[block.schemaAt(at)];
      statuses[i] =
        named === undefined ? ReportStatus.schemaLost : this.#applyReport(index, block, at, named);
    }
    return statuses;
  }

  #schemasOf(index: number, block: Block): (EntrySchema | undefined)[] {
    return block.schemas.map(({ hash, columns, keys }) => {
      const hex = hash.toString('hex');
      const schema = this.schemas.named(hex, keys, columns, index);
      return schema && { schema, seed: seedOf(hex) };
    });
  }

  /** They lie here from now on. Late ones stay late; those of hosts that were deleted since do not count. */
  #applyCarried(index: number, asOf: number, block: Block): Uint8Array {
    const statuses = new Uint8Array(block.count);
    const schemas = this.#schemasOf(index, block);
    for (let at = block.start, i = 0; at < block.end; at = block.next(at), i++) {
      const host = this.hosts.get(block.hostIdAt(at));
      const named = schemas[block.schemaAt(at)];
      if (host === undefined || host.sinceIndex > asOf || named === undefined) {
        statuses[i] = named === undefined ? ReportStatus.schemaLost : ReportStatus.duplicate;
        continue;
      }
      this.#beforeUse(host);
      const position = host.timeline.find(block.timestampAt(at));
      const fingerprint = recordFingerprint(block, at, named.seed);
      if (position < 0) statuses[i] = ReportStatus.late;
      else if (host.timeline.fingerprintAt(position) !== fingerprint) statuses[i] = ReportStatus.duplicate;
      else host.timeline.move(position, index, at);
    }
    return statuses;
  }

  #applyReport(index: number, block: Block, at: number, { schema, seed }: EntrySchema): ReportStatus {
    const hostId = block.hostIdAt(at);
    const known = this.hosts.get(hostId);
    const timestamp = block.timestampAt(at);
    const fingerprint = recordFingerprint(block, at, seed);
    if (known !== undefined) {
      this.#beforeUse(known);
      const position = known.timeline.find(timestamp);
      if (position >= 0) {
        if (known.timeline.fingerprintAt(position) === fingerprint) return ReportStatus.duplicate;
        this.conflicts++;
        return ReportStatus.conflict;
      }
    }
    const hour = Math.floor(this.timeMs / HOUR_MS);
    if (known === undefined && !this.#admitsHost(hour)) return ReportStatus.hostQuota;
    const host = known ?? this.#addHost(hostId, index);
    if (!this.#admitsSchema(host, schema, hour)) return ReportStatus.schemaQuota;
    const isLate = timestamp <= host.timeline.forgotten;
    observe(host, { block, at, schema }, this.timeMs, isLate);
    if (isLate) return ReportStatus.late;
    host.timeline.insert(timestamp, index, at, fingerprint);
    return ReportStatus.accepted;
  }

  /** What a trim let go of is forgotten of the host now; until here that made no difference. */
  #beforeUse(host: HostRecord): void {
    this.beforeChange?.(host);
    host.timeline.forgetBefore(this.firstIndex, this.appliedIndex);
  }

  #addHost(hostId: string, index: number): HostRecord {
    this.newHosts.count++;
    return this.hosts.add(newHost(hostId, this.timeMs, index));
  }

  #admitsHost(hour: number): boolean {
    if (hour !== this.newHosts.hour) this.newHosts = { hour, count: 0 };
    return this.newHosts.count < this.settings.newHostsPerHourMax;
  }

  /** A schema is new when the host used it neither in this hour nor last before it. */
  #admitsSchema(host: HostRecord, { hash }: KnownSchema, hour: number): boolean {
    if (hour !== host.schemaHour) {
      host.schemaHour = hour;
      host.hourSchemas = host.latestSchema === undefined ? [] : [host.latestSchema.hash];
    }
    if (hash === host.latestSchema?.hash || host.hourSchemas.includes(hash)) return true;
    if (host.hourSchemas.length > this.settings.newSchemasPerHostHourMax) return false;
    host.hourSchemas.push(hash);
    return true;
  }
}

/** The name of a place's storage target; `main` is that of the main one. */
export function targetOf(place: string, main: string): string {
  return place === MAIN_CLUSTER ? main : `storage/${place}`;
}
