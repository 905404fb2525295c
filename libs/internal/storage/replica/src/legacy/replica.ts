/** The replica of release 0.3.0. It delegates to the parts of `PartitionReplica`, which document it. */
import { Fault } from '@ringwatch/kernel';
import type { Report, Selection } from '@ringwatch/metrics';
import type { AppliedEntry, HostRecord, PartitionState } from '@ringwatch/partition';
import type { CatalogueEntry } from '@ringwatch/partition/internal';
import type { DeleteSeries } from '@ringwatch/partition/internal/tombstones';
import type { Feed } from '../read/feed.ts';
import { FleetQuery } from './fleet-query.ts';
import type { HostRollups } from '../read/host-rollups.ts';
import type { HostRetention } from '../host-retention.ts';
import type { ReplicaOptions as PartOptions } from '../replica-options.ts';
import type { SamplePart, SampleScan } from '../read/sample-scan.ts';
import type { SampleOutcome, SampleWrite } from '../log/sample-submissions.ts';
import type { Scan, ScanPart } from '../read/scan.ts';
import type { WindowRevisions } from '../read/window-revisions.ts';
import type { RefusedReports } from '../flush/refused-reports.ts';
import type { RetainedEntry } from '../log/retained-log.ts';
import type { Outcome } from '../log/submissions.ts';
import { ReplicaMachine } from '../partition-machine.ts';
import { PartitionReplica } from '../replica.ts';
import { adaptTarget, maskReleasedTarget } from './adapt-target.ts';
import { Flusher } from './flusher.ts';
import { HourQuery, RecentQuery } from './queries.ts';
import {
  toReleasedHistory,
  toReleasedTargets,
  type ReleasedHistory,
  type ReleasedTargets,
} from './released-targets.ts';
import type { StorageTarget } from './storage-target.ts';
import type { SummaryQuery } from '../read/summary-query.ts';

export interface ReplicaOptions extends Omit<
  PartOptions,
  'target' | 'otherTarget' | 'guardedClock' | 'maskTarget' | 'localWatermarks'
> {
  /** The target of the main storage cluster. */
  readonly target: StorageTarget;
  /** Returns the target of another cluster that the routes name. Used only if the main target is shared. */
  readonly otherTarget?: (cluster: string) => StorageTarget;
}

interface ReleasedScan extends Omit<Scan, 'cacheOf'> {
  readonly cacheOf?: ((host: HostRecord, history: ReleasedHistory) => Scan['cache']) | undefined;
}

export class Replica {
  readonly feed: Feed;
  readonly hostRetention: HostRetention;
  readonly query: RecentQuery;
  readonly fleet: FleetQuery;
  readonly hours: HourQuery;
  readonly rollups: HostRollups;
  readonly revisions: WindowRevisions;
  readonly refused: RefusedReports;
  readonly targets: ReleasedTargets;
  readonly #parts: PartitionReplica;
  readonly #target: StorageTarget;

  constructor(options: ReplicaOptions) {
    const { target, otherTarget } = options;
    this.#target = target;
    this.#parts = new PartitionReplica({
      ...options,
      target: adaptTarget(target),
      otherTarget: otherTarget && ((cluster) => adaptTarget(otherTarget(cluster))),
      maskTarget: maskReleasedTarget,
      localWatermarks: adaptTarget(target),
    });
    const { reader, targets } = this.#parts;
    this.feed = reader.feed;
    this.hostRetention = reader.hostRetention;
    this.query = asInstanceOf(RecentQuery, reader.query);
    this.hours = asInstanceOf(HourQuery, reader.hours);
    this.rollups = reader.rollups;
    this.revisions = reader.revisions;
    this.refused = reader.refused;
    this.targets = toReleasedTargets(targets);
    this.fleet = new FleetQuery({
      query: reader.query,
      logged: (reader.fleet as SummaryQuery).options.logged,
      placeOf: (hostId) => this.targets.soleHistoryOf(hostId),
      nowMs: () => this.nowMs,
      defer: options.defer,
    });
  }

  get state(): PartitionState {
    return this.#parts.state;
  }

  get isLeading(): boolean {
    return this.#parts.isLeading;
  }

  get nowMs(): number {
    return this.#parts.reader.nowMs;
  }

  get certainMs(): number {
    return this.#parts.certainMs;
  }

  get flusher(): Flusher {
    return asInstanceOf(Flusher, this.#parts.flush.flusher);
  }

  get failing(): readonly (readonly [cluster: string, flusher: Flusher])[] {
    return this.#parts.flush.failing.map(([cluster, flusher]) => [cluster, asInstanceOf(Flusher, flusher)]);
  }

  get retainedBytes(): number {
    return this.#parts.flush.retainedBytes;
  }

  get reachMs(): number {
    return this.#parts.flush.reachMs;
  }

  get unflushedBytes(): number {
    return this.#parts.flush.unflushedBytes;
  }

  get flushed(): number {
    return this.#parts.flush.flushed;
  }

  get isFlushing(): boolean {
    return this.#parts.flush.isFlushing;
  }

  get isFull(): boolean {
    return this.#parts.flush.isFull;
  }

  get isDeletingSeries(): boolean {
    return this.#parts.flush.isDeletingSeries;
  }

  get lostUntil(): number | undefined {
    return this.#parts.flush.lostUntil;
  }

  get isTargetBehind(): boolean {
    return this.#parts.flush.isTargetBehind;
  }

  get knowsTarget(): boolean {
    return this.#parts.flush.knowsTarget;
  }

  get unflushedFrom(): number {
    return this.#parts.flush.unflushedFrom;
  }

  awaitStores(): Promise<void> {
    return this.#parts.reader.awaitStores();
  }

  retentionMsOf(hostId: string): number {
    return this.#parts.reader.retentionMsOf(hostId);
  }

  scan(scan: ReleasedScan): AsyncGenerator<ScanPart, void, undefined> {
    const { cacheOf } = scan;
    return this.#parts.reader.scan({
      ...scan,
      cacheOf: cacheOf && ((host, history) => cacheOf(host, toReleasedHistory(history))),
    });
  }

  scanSamples(scan: SampleScan): AsyncGenerator<SamplePart, void, undefined> {
    return this.#parts.reader.scanSamples(scan);
  }

  onApplied(listener: (entry: RetainedEntry) => void): () => void {
    return this.#parts.reader.onApplied(listener);
  }

  fill(host: HostRecord, reports: readonly Report[]): Promise<void> {
    return this.#parts.backfill.fill(host, reports);
  }

  filled(lostUntil: number, stillUntil?: number): Promise<void> {
    return this.#parts.backfill.filled(lostUntil, stillUntil);
  }

  adopted(reportedHours: readonly number[]): Promise<void> {
    return this.#parts.backfill.adopted(reportedHours);
  }

  apply(index: number, data: Buffer): AppliedEntry {
    return this.#parts.apply(index, data);
  }

  start(after?: Promise<void>): void {
    this.#parts.start(after);
  }

  lead(): void {
    this.#parts.lead();
  }

  lostEnd(): void {
    this.#parts.lostEnd();
  }

  follow(): Promise<void> {
    return this.#parts.follow();
  }

  stop(drainMs: number): Promise<void> {
    return this.#parts.stop(drainMs);
  }

  maintain(shareBytes: number): Promise<void> {
    return this.#parts.maintain(shareBytes);
  }

  submit(selection: Selection): Promise<Outcome> {
    return this.#parts.writer.submit(selection);
  }

  submitSamples(write: SampleWrite): Promise<SampleOutcome> {
    return this.#parts.writer.submitSamples(write);
  }

  deleteHost(hostId: string, by?: string): Promise<number> {
    return this.#parts.writer.deleteHost(hostId, by);
  }

  changeCatalogue(entry: CatalogueEntry): Promise<number> {
    return this.#parts.writer.changeCatalogue(entry);
  }

  async deleteSeries(deletion: DeleteSeries): Promise<number> {
    if (this.isLeading && this.#target.deleteSeries === undefined)
      throw new Fault('unimplemented', 'cannot delete series: the store does not support it');
    return this.#parts.writer.deleteSeries(deletion);
  }
}

/** Structurally implements `StateMachine` of `@ringwatch/raft-node`. */
export class PartitionMachine extends ReplicaMachine<Replica> {}

/** The released subclasses differ only in their constructors, so a part can take their prototype. */
function asInstanceOf<T extends object>(released: { readonly prototype: T }, part: T): T {
  return Object.setPrototypeOf(part, released.prototype) as T;
}
