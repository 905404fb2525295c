/**
 * The partition's state machine. It applies log entries and returns the outcome of each report. It is
 * deterministic: replicas that applied the same entries give the same results, regardless of restarts.
 *
 * 1. The key of a report is (host, timestamp). A second report with the same key is a duplicate if its
 *    content is equal and a conflict otherwise. The first write wins.
 * 2. The log is retained from `firstIndex` on, and only a trim entry advances that index. A report is late if
 *    it is not newer than the newest trimmed report of its host. Only the store can then tell whether it is a
 *    duplicate. With `correctsClock`, a trimmed report from the future makes no current report late.
 * 3. A trim never removes an entry that an active shared storage target has not acknowledged, unless its
 *    reports were re-logged. Re-logged reports are treated as newly arrived, except for hosts deleted in the
 *    meantime.
 * 4. Only a clock entry can move time backwards.
 * 5. An entry may reference a known schema by hash alone. If the schema is unknown, its reports are rejected,
 *    but the entry is still applied.
 * 6. Further rules are in samples/active-series.ts, deletion/series-deletions.ts, storage-targets.ts and
 *    quotas.ts.
 *
 * Tested against a model in partition-state.spec.ts. Hot path: the state is mutated in place.
 */
import { assert, isFromFuture } from '@ringwatch/kernel';
import type { Block } from '@ringwatch/metrics';
import { applySeriesDeletion } from './deletion/delete-series.ts';
import { Mask, toInstant } from './deletion/mask.ts';
import { applyRefill } from './deletion/refill.ts';
import { SeriesDeletions } from './deletion/series-deletions.ts';
import {
  readEntry,
  type Entry,
  type DeleteHosts,
  type PartitionSettings,
  type TrimLog,
  type Watermark,
} from './entry.ts';
import { recordFingerprint, seedOf } from './fingerprint.ts';
import {
  clampTimes,
  followsCorrection,
  newHost,
  observe,
  readRecordLabels,
  setLatestSchema,
  type HostRecord,
} from './host.ts';
import { HostTable } from './host-table.ts';
import { hasOwnUp, isLongSilent, recordEarlyArrival, recordReport, restorePast } from './past/record-past.ts';
import { admitsSchema, chargeHostQuota } from './quotas.ts';
import { ReportStatus } from './report-status.ts';
import { clampRetirement, retire, reviveByReport } from './retirement.ts';
import { ActiveSeries } from './samples/active-series.ts';
import { MetadataTable } from './samples/metadata-table.ts';
import type { SampleBlock } from './samples/sample-block.ts';
import { LoggedSchemas, type KnownSchema } from './schema-table.ts';
import { SharedCatalogue } from './shared-catalogue.ts';
import { StorageRoutes } from './storage-routes.ts';
import { applyRoutes, detachFormerRoutes, minWatermark, switchStore } from './storage-targets.ts';
import type { ReportLocation } from './timeline.ts';
import { applyRetentionEntry, type AppliedRetention } from './applied-retention.ts';
import type { PartitionSwitch } from './store-switch.ts';

export { ReportStatus };

/** The outcome of deleting one host: `forgotten` means deleted. */
export const DeleteStatus = { forgotten: 0, kept: 1 } as const;

/** An applied entry with the outcome of each of its reports. */
export interface AppliedEntry {
  readonly index: number;
  readonly entry: Entry;
  /** One {@link ReportStatus} per report or group of samples, or one {@link DeleteStatus} per host. */
  readonly statuses: Uint8Array;
}

/** A resolved schema and its fingerprint seed, shared by the records of one entry. */
interface EntrySchema {
  readonly schema: KnownSchema;
  readonly seed: number;
}

/** The audit record of a host that a client deleted. */
export interface DeletedHost {
  readonly hostId: string;
  readonly by: string;
  /** The leader's time, in Unix milliseconds. */
  readonly timeMs: number;
}

export const FORGOTTEN_MAX = 10_000;
/** Maximum number of deletion audit records per partition. */
export const DELETIONS_MAX = 1_000;
const NO_STATUSES = new Uint8Array(0);

export class PartitionState {
  readonly hosts = new HostTable();
  readonly schemas = new LoggedSchemas();
  /** The imported series that have samples in the retained log. */
  readonly series: ActiveSeries = new ActiveSeries(this);
  readonly metadata = new MetadataTable();
  /** The current and previous routes of hosts to storage clusters. */
  routes = new StorageRoutes();
  /** The watermark of each storage target. */
  readonly targets = new Map<string, Watermark>();
  /**
   * Tombstones: the index of the entry that last deleted each host, in ascending order. A tombstone is kept
   * while its entry is retained or a storage target has not applied it. The newest {@link FORGOTTEN_MAX} are
   * always kept, because a store may come back with an older copy of its data.
   */
  readonly forgotten = new Map<string, number>();
  /** The last {@link DELETIONS_MAX} deletions by clients, oldest first. */
  deletions: readonly DeletedHost[] = [];
  /** For ringwatch's own packages: it carries no compatibility promise. */
  readonly seriesDeletions: SeriesDeletions = new SeriesDeletions();
  /** The history blocks in shared buckets. It carries no compatibility promise. */
  readonly catalogue: SharedCatalogue = new SharedCatalogue();
  /** The retentions that operators have applied, oldest first. The array is replaced and never modified. */
  appliedRetentions: readonly AppliedRetention[] = [];
  /** Undefined unless the partition has switched from the embedded store to Redis. A switch is permanent. */
  storeSwitch: PartitionSwitch | undefined;
  appliedIndex = 0;
  /** The first retained log index. */
  firstIndex = 1;
  /** Time of the newest entry, in Unix milliseconds. */
  timeMs = 0;
  conflicts = 0;
  /** The number of new hosts in the current hour (since the epoch), for each quota. */
  newHosts: { hour: number; count: number; others?: number } = { hour: 0, count: 0 };
  /**
   * Copy-on-write hook. While a snapshot is being written, it is called before a host changes or is deleted.
   */
  beforeChange: ((host: HostRecord) => void) | undefined;

  settings: PartitionSettings;
  /** The hosts of the accepted and late reports of the last entry, in order. It carries no promise. */
  readonly lastReporters: HostRecord[] = [];
  readonly #relabelled = new WeakMap<HostRecord, number>();

  /**
   * Ignores `storage`: routes arrive only through the log, so that all replicas start with the same routes.
   */
  constructor({ newHostsPerHourMax, newSchemasPerHostHourMax }: PartitionSettings) {
    this.settings = { newHostsPerHourMax, newSchemasPerHostHourMax };
  }

  /**
   * Applies the next entry. Indexes must increase but may skip values.
   * @throws {Fault} as {@link readEntry}; the state is then unchanged.
   */
  apply(index: number, bytes: Buffer): AppliedEntry {
    assert(
      index > this.appliedIndex,
      `entry ${index} must come after the applied index ${this.appliedIndex}`,
    );
    const entry = readEntry(bytes);
    this.appliedIndex = index;
    this.timeMs = entry.kind === 'clock' ? entry.timeMs : Math.max(this.timeMs, entry.timeMs);
    return { index, entry, statuses: this.#applyEntry(index, entry) };
  }

  #applyEntry(index: number, entry: Entry): Uint8Array {
    switch (entry.kind) {
      case 'reports':
        if (entry.claim !== undefined) return this.#applyRefill(index, entry.claim, entry.block);
        return this.#applyReports(index, entry.block);
      case 'refill-claim':
        this.seriesDeletions.claim = { ...entry.body, index };
        return NO_STATUSES;
      case 'samples':
        return this.#applySamples(index, entry.block);
      case 'forget':
        return this.#deleteHosts(index, entry.body);
      case 'retire':
        this.#changeHost(entry.body.hostId, (host) => retire(host, entry.body, this.timeMs));
        return NO_STATUSES;
      case 'carried':
        return this.#applyCarried(index, entry.asOf, entry.block);
      case 'past':
        this.#changeHost(entry.body.hostId, (host) => restorePast(host, entry.body));
        return NO_STATUSES;
      case 'settings':
        if (entry.body.keepsPast === true && this.settings.keepsPast !== true) this.#findDormantHosts();
        this.settings = entry.body;
        switchStore(this, index, entry.body.storage);
        applyRoutes(this, index, entry.body.storage);
        return NO_STATUSES;
      case 'watermark':
        this.targets.set(entry.body.target, entry.body);
        return NO_STATUSES;
      case 'trim':
        this.#trim(entry.body);
        return NO_STATUSES;
      case 'clock':
        this.#clampLastSeen();
        return NO_STATUSES;
      case 'delete-series':
        applySeriesDeletion(this, index, entry.body);
        return NO_STATUSES;
      case 'deletion-step':
        this.seriesDeletions.startStep(index, entry.body.hosts);
        return NO_STATUSES;
      case 'retention':
        this.appliedRetentions = applyRetentionEntry(this, index, entry.body);
        return NO_STATUSES;
      case 'detach':
        detachFormerRoutes(this, entry.body.since);
        return NO_STATUSES;
      case 'catalogue':
        this.catalogue.apply(index, entry.body);
        return NO_STATUSES;
    }
  }

  /** After the clock was set back, clamps the last-seen time of every host to the new time. */
  #clampLastSeen(): void {
    for (const host of this.hosts.values()) {
      if (Math.max(host.lastSeenMs, host.retirement?.atMs ?? 0) <= this.timeMs) continue;
      this.beforeChange?.(host);
      if (isFromFuture(host.latestTimestamp * 1_000, this.timeMs)) recordEarlyArrival(host, this.timeMs);
      clampTimes(host, this.timeMs);
      clampRetirement(host, this.timeMs);
    }
  }

  /**
   * Returns the first index that a storage target still needs, which is the limit for trimming. `main` names
   * the main storage target, and is undefined if no target is shared.
   */
  trimMax(main: string | undefined): number {
    const needed = minWatermark(this, main, ({ flushed, carried = 0 }) => Math.max(flushed, carried));
    return Math.min(this.appliedIndex, needed + 1);
  }

  /**
   * The index of the entry that created the host or last changed its labels. It validates caches, and is not
   * replicated: changes before the last snapshot restore are unknown.
   */
  labelledIndexOf(host: HostRecord): number {
    return this.#relabelled.get(host) ?? host.sinceIndex;
  }

  /** Locates up to `limit` retained reports of a host with start <= timestamp < end, oldest first. */
  locationsOf(hostId: string, start: number, end: number, limit: number): ReportLocation[] {
    const host = this.hosts.get(hostId);
    if (host === undefined) return [];
    this.#beforeUse(host);
    return host.timeline.range(start, end, limit, this.appliedIndex);
  }

  /**
   * Returns the time (Unix seconds) after which all reports of the host are retained in the log. Infinity
   * means that only the store has its reports.
   */
  retainedAfter(hostId: string): number {
    const host = this.hosts.get(hostId);
    if (host === undefined) return Number.POSITIVE_INFINITY;
    this.#beforeUse(host);
    return host.timeline.retainedAfter;
  }

  /** Returns the highest timestamp of any trimmed report or sample (Unix seconds), or -Infinity. */
  forgottenUntil(): number {
    let until = this.series.trimmedUntil;
    for (const host of this.hosts.values()) {
      this.#beforeUse(host);
      until = Math.max(until, host.timeline.forgotten);
    }
    return until;
  }

  #trim({ before, target, keepsRoutes = false }: TrimLog): void {
    this.firstIndex = Math.max(this.firstIndex, Math.min(before, this.trimMax(target)));
    this.schemas.trim(this.firstIndex);
    this.series.trim(this.appliedIndex);
    if (!keepsRoutes)
      this.routes.trim(this.firstIndex, this.timeMs - (this.settings.storage?.historyMs ?? 0));
    const unheard = minWatermark(this, target, ({ flushed }) => flushed) + 1;
    this.seriesDeletions.trim(Math.min(this.firstIndex, unheard));
    for (const [hostId, index] of this.forgotten) {
      if (this.forgotten.size <= FORGOTTEN_MAX || index >= Math.min(this.firstIndex, unheard)) break;
      this.forgotten.delete(hostId);
    }
  }

  #changeHost(hostId: string, change: (host: HostRecord) => void): void {
    const host = this.hosts.get(hostId);
    if (host === undefined) return;
    this.beforeChange?.(host);
    change(host);
  }

  /** An upgrade must not raise alerts for the hosts that have long gone. */
  #findDormantHosts(): void {
    for (const host of this.hosts.values()) {
      if (!isLongSilent(host, this.timeMs)) continue;
      this.beforeChange?.(host);
      host.past.isDormant = true;
    }
  }

  /** Checks the inactivity condition again: a host may have reported since its deletion was proposed. */
  #deleteHosts(
    index: number,
    { hostIds, silentBeforeMs = Number.POSITIVE_INFINITY, by }: DeleteHosts,
  ): Uint8Array {
    const statuses = Uint8Array.from(hostIds, (hostId) => {
      const host = this.hosts.get(hostId);
      if (host === undefined || host.lastSeenMs >= silentBeforeMs) return DeleteStatus.kept;
      this.beforeChange?.(host);
      setLatestSchema(host, undefined);
      this.series.remove(host);
      this.seriesDeletions.removeHost(hostId);
      this.hosts.remove(hostId);
      this.forgotten.delete(hostId);
      this.forgotten.set(hostId, index);
      if (by !== undefined)
        this.deletions = [...this.deletions.slice(1 - DELETIONS_MAX), { hostId, by, timeMs: this.timeMs }];
      return DeleteStatus.forgotten;
    });
    const deleted = hostIds.filter((_, i) => statuses[i] === DeleteStatus.forgotten);
    if (deleted.length > 0) this.catalogue.delete(index, [{ hostIds: deleted }]);
    return statuses;
  }

  #applyReports(index: number, block: Block): Uint8Array {
    this.lastReporters.length = 0;
    const statuses = new Uint8Array(block.count);
    const schemas = this.#schemasOf(index, block);
    for (let at = block.start, i = 0; at < block.end; at = block.next(at), i++) {
      const named = schemas[block.schemaAt(at)];
      statuses[i] =
        named === undefined ? ReportStatus.schemaLost : this.#applyReport(index, block, at, named);
    }
    return statuses;
  }

  /** If the claim has ended, every report is a conflict, and the leader reads the range again. */
  #applyRefill(index: number, claim: number, block: Block): Uint8Array {
    this.lastReporters.length = 0;
    const range = this.seriesDeletions.claim;
    const host = range && this.hosts.get(range.hostId);
    if (range?.index !== claim || host === undefined)
      return new Uint8Array(block.count).fill(ReportStatus.conflict);
    this.#beforeUse(host);
    const schemas = this.#schemasOf(index, block).map((named) => named?.schema);
    return applyRefill(this, host, { range, block, schemas });
  }

  #applySamples(index: number, block: SampleBlock): Uint8Array {
    this.metadata.apply(block.metadata());
    if (block.count > 0) this.catalogue.unseal(block.firstMs / 1_000);
    if (block.copiedFrom > 0) this.seriesDeletions.copied(index, block.asOf);
    return this.series.apply(index, block, (hostId, kind) =>
      chargeHostQuota(this, kind) ? this.#addHost(hostId, index) : undefined,
    );
  }

  #schemasOf(index: number, block: Block): (EntrySchema | undefined)[] {
    return block.schemas.map(({ hex, columns, keys }) => {
      const schema = this.schemas.named(hex, keys, columns, index);
      return schema && { schema, seed: seedOf(hex) };
    });
  }

  /**
   * Points re-logged reports at this entry. Late reports stay late. Hosts and reports that were deleted
   * since `asOf` are skipped.
   */
  #applyCarried(index: number, asOf: number, block: Block): Uint8Array {
    const statuses = new Uint8Array(block.count);
    const schemas = this.#schemasOf(index, block);
    const tombstones = this.seriesDeletions.tombstonesAfter(asOf);
    this.seriesDeletions.copied(index, asOf);
    for (let at = block.start, i = 0; at < block.end; at = block.next(at), i++) {
      const host = this.hosts.get(block.hostIdAt(at));
      const named = schemas[block.schemaAt(at)];
      if (host === undefined || host.sinceIndex > asOf || named === undefined) {
        statuses[i] = named === undefined ? ReportStatus.schemaLost : ReportStatus.duplicate;
        continue;
      }
      if (Mask.of(tombstones, host.hostId, 'reported')?.deletesReport(block.timestampAt(at))) {
        statuses[i] = ReportStatus.duplicate;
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
    if (known === undefined && !chargeHostQuota(this, 'machine')) return ReportStatus.hostQuota;
    const host = known ?? this.#addHost(hostId, index);
    if (!admitsSchema(this, host, schema)) return ReportStatus.schemaQuota;
    if (this.seriesDeletions.hasWaiting) this.seriesDeletions.beforeData(index, hostId, toInstant(timestamp));
    if (this.seriesDeletions.claim) this.seriesDeletions.endClaimAt(hostId, toInstant(timestamp));
    this.catalogue.unseal(timestamp);
    const isLate = this.#isLate(host, timestamp);
    const isFirst = host.latestSchema === undefined;
    const labels = readRecordLabels(host, block, at);
    if (observe(host, { block, at, schema, labels }, this.timeMs, isLate)) this.#relabelled.set(host, index);
    const timeMs = Math.round(timestamp * 1_000);
    const report = { timeMs, intervalMs: block.intervalMsAt(at), labels, hasUp: hasOwnUp(schema) };
    recordReport(host, report, { seenMs: this.timeMs, index, isLate, isFirst });
    if (host.samples !== undefined) this.hosts.reindex(host);
    reviveByReport(host, timestamp, this.timeMs);
    this.lastReporters.push(host);
    if (isLate) return ReportStatus.late;
    host.timeline.insert(timestamp, index, at, fingerprint);
    return ReportStatus.accepted;
  }

  #isLate(host: HostRecord, timestamp: number): boolean {
    if (timestamp > host.timeline.forgotten) return false;
    const { correctsClock = false } = this.settings;
    return !correctsClock || !followsCorrection(host, timestamp, this.timeMs);
  }

  /** Trims are applied lazily: drops the host's trimmed reports before the host is read or changed. */
  #beforeUse(host: HostRecord): void {
    this.beforeChange?.(host);
    host.timeline.forgetBefore(this.firstIndex, this.appliedIndex);
  }

  #addHost(hostId: string, index: number): HostRecord {
    return this.hosts.add(newHost(hostId, this.timeMs, index));
  }
}
