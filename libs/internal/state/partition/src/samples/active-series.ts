/**
 * The imported series of a partition, and the rules by which `samples` entries are applied.
 *
 * 1. A group is rejected as outdated if its series numbers or its host's route may have changed since the
 *    leader encoded it. The leader then encodes it again. No assumption about who leads is needed.
 * 2. A copied group is accepted only while its original is retained, which keeps its numbers valid.
 * 3. No state is kept per sample: readers and stores drop repeats.
 */
import { HistogramSeries } from '@ringwatch/samples';
import type { SeriesDeletions } from '../deletion/series-deletions.ts';
import type { HostTable } from '../host-table.ts';
import type { HostKind, HostRecord } from '../host.ts';
import { sampleAliveAtMs } from '../liveness.ts';
import { recordHandover } from '../past/record-past.ts';
import { ReportStatus } from '../report-status.ts';
import { reviveBySamples } from '../retirement.ts';
import type { StorageRoutes } from '../storage-routes.ts';
import { readKeys } from './key-list.ts';
import { isMachineKey } from './machine-metrics.ts';
import { GroupFlag, type SampleBlock, type SampleGroup } from './sample-block.ts';
import { SeriesTable } from './series-table.ts';

/** A sample that precedes its host's record by less than this comes from a live sender. */
const BACKFILL_AGE_MS_MIN = 3_600_000;

/** From entry `index` on, the log has samples dated up to `until` (whole Unix seconds). */
export type SampleStep = readonly [index: number, until: number];

/** The part of the partition's state that the active series depend on. */
interface State {
  readonly hosts: HostTable;
  readonly routes: StorageRoutes;
  readonly seriesDeletions: SeriesDeletions;
  readonly firstIndex: number;
  readonly timeMs: number;
  readonly beforeChange: ((host: HostRecord) => void) | undefined;
}

export class ActiveSeries {
  /** Ascending in both fields. Only the first step can be before the retained log. */
  steps: SampleStep[] = [];
  /** The active series that store histograms. They follow from the keys, and are not saved. */
  readonly histograms = new HistogramSeries();
  /** The table of every host that has had samples. */
  readonly #tables = new Map<HostRecord, SeriesTable>();
  #size = 0;
  #keyLength = 0;
  #frees = 0;

  constructor(private readonly state: State) {}

  /** The number of active series in the partition. */
  get size(): number {
    return this.#size;
  }

  /** The total length of their keys, in UTF-16 code units. */
  get keyLength(): number {
    return this.#keyLength;
  }

  /** Increases whenever series are freed. It is not a part of the replicated state. */
  get frees(): number {
    return this.#frees;
  }

  /** No trimmed sample is newer than this time, in Unix seconds. -Infinity if none was trimmed. */
  get trimmedUntil(): number {
    const [index, until] = this.steps[0] ?? [Number.POSITIVE_INFINITY, 0];
    return index < this.state.firstIndex ? until : Number.NEGATIVE_INFINITY;
  }

  /** Returns the number of a host's active series. */
  countOf(hostId: string): number {
    return this.tableOf(this.state.hosts.get(hostId))?.size ?? 0;
  }

  /** Returns the keys of a host's active series. */
  keysOf(hostId: string): string[] {
    return this.tableOf(this.state.hosts.get(hostId))?.keys() ?? [];
  }

  /** Returns undefined for a host that has had no samples, or has been deleted. */
  tableOf(host: HostRecord | undefined): SeriesTable | undefined {
    return host && this.#tables.get(host);
  }

  /**
   * Applies a block, and returns a `ReportStatus` per group.
   * @param addHost creates a host's record, or returns undefined if the quota of new hosts is used up.
   */
  apply(
    index: number,
    block: SampleBlock,
    addHost: (hostId: string, kind: HostKind) => HostRecord | undefined,
  ): Uint8Array {
    const statuses = new Uint8Array(block.count);
    for (const [i, group] of block.groups().entries()) {
      const { hostId } = group;
      const known = this.state.hosts.get(hostId);
      statuses[i] = this.#statusOf(block, group, known);
      if (statuses[i] !== ReportStatus.accepted) continue;
      const host = known ?? addHost(hostId, kindOfGroup(group));
      if (host === undefined) statuses[i] = ReportStatus.hostQuota;
      else this.#applyGroup(index, group, host, block.copiedFrom > 0);
    }
    return statuses;
  }

  /** Frees the series that the retained log no longer uses. `index` is the trim entry's. */
  trim(index: number): void {
    const { firstIndex } = this.state;
    for (const [host, table] of this.#tables) {
      if (!table.hasSeriesBefore(firstIndex)) continue;
      this.state.beforeChange?.(host);
      this.#count(table, -1);
      table.trim(firstIndex, index);
      this.#frees++;
      this.#count(table, 1);
    }
    const last = this.steps.findLastIndex(([since]) => since < firstIndex);
    if (last > 0) this.steps.splice(0, last);
  }

  /** Stops counting some series of a host until their next sample. Call `beforeChange` first. */
  deactivate(host: HostRecord, isDeleted: (key: string) => boolean): void {
    const table = this.#tables.get(host);
    if (table === undefined) return;
    this.#count(table, -1);
    table.deactivate(isDeleted);
    this.#frees++;
    this.#count(table, 1);
  }

  /** Adds the table of a host that has none. */
  add(host: HostRecord, table: SeriesTable): SeriesTable {
    this.#tables.set(host, table);
    this.#count(table, 1);
    return table;
  }

  /** Drops the series of a deleted host. */
  remove(host: HostRecord): void {
    const table = this.#tables.get(host);
    if (table !== undefined) this.#count(table, -1);
    this.#tables.delete(host);
    this.#frees++;
  }

  #statusOf({ asOf, copiedFrom }: SampleBlock, group: SampleGroup, host?: HostRecord): ReportStatus {
    const isSameHost = host !== undefined && host.sinceIndex <= asOf;
    if (copiedFrom > 0) {
      if (!isSameHost) return ReportStatus.duplicate;
      return copiedFrom < this.state.firstIndex ? ReportStatus.schemaLost : ReportStatus.accepted;
    }
    if (this.state.routes.since > asOf) return ReportStatus.schemaLost;
    if (!group.has(GroupFlag.numbered)) return ReportStatus.accepted;
    const freedIndex = this.tableOf(host)?.freedIndex ?? Number.POSITIVE_INFINITY;
    return isSameHost && freedIndex <= asOf ? ReportStatus.accepted : ReportStatus.schemaLost;
  }

  #applyGroup(index: number, group: SampleGroup, host: HostRecord, isCopy: boolean): void {
    this.state.beforeChange?.(host);
    const table = this.#tables.get(host) ?? this.add(host, new SeriesTable());
    this.#count(table, -1);
    table.apply(group, index, isCopy);
    this.#count(table, 1);
    if (isCopy) return;
    const { seriesDeletions } = this.state;
    if (seriesDeletions.hasWaiting) seriesDeletions.beforeData(index, host.hostId, group);
    observeSamples(host, group, this.state.timeMs);
    if (table.hasHostName && host.samples !== undefined) host.samples.hasHostName = true;
    if (table.hasMachineKey && host.samples !== undefined) host.samples.isMachine = true;
    reviveBySamples(host, group, table, this.state.timeMs);
    recordHandover(host);
    this.state.hosts.reindex(host);
    const until = Math.ceil(group.lastMs / 1_000);
    const [lastIndex, lastUntil] = this.steps.at(-1) ?? [0, Number.NEGATIVE_INFINITY];
    if (until <= lastUntil) return;
    if (lastIndex === index) this.steps.pop();
    this.steps.push([index, until]);
  }

  #count(table: SeriesTable, sign: 1 | -1): void {
    this.#size += sign * table.size;
    this.#keyLength += sign * table.keyLength;
    this.histograms.updateAll(table.histograms, sign);
  }
}

/**
 * Updates a host's times. Derived samples postpone the expiry only of a host that has no other data, so that
 * an alert about a silent host does not keep that host forever.
 */
function observeSamples(host: HostRecord, group: SampleGroup, seenMs: number): void {
  const { firstMs, lastMs } = group;
  const isBackfill = firstMs < host.firstSeenMs - BACKFILL_AGE_MS_MIN;
  if (isBackfill && host.samples?.firstMs === firstMs) host.samples.firstResentMs = seenMs;
  const samples = (host.samples ??= {
    firstMs,
    lastMs,
    aliveMs: 0,
    reportedMs: host.lastSeenMs,
    isDerived: host.latestSchema === undefined,
  });
  samples.firstMs = Math.min(samples.firstMs, firstMs);
  samples.lastMs = Math.max(samples.lastMs, lastMs);
  const isDerived = group.has(GroupFlag.derived);
  samples.isDerived &&= isDerived;
  if (!isDerived || samples.isDerived) host.lastSeenMs = Math.max(host.lastSeenMs, seenMs);
  if (!isDerived && !group.has(GroupFlag.down))
    samples.aliveMs = Math.max(samples.aliveMs, sampleAliveAtMs(lastMs, seenMs));
}

/** The group of a new host lists all its keys. */
function kindOfGroup({ keyList }: SampleGroup): HostKind {
  return keyList !== undefined && readKeys(keyList).some(isMachineKey) ? 'machine' : 'other';
}
