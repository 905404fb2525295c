/** The reports or the imported series of one host in the head, and the partition that holds them. */
import type { SeriesKey } from '@ringwatch/metrics';
import type { Run } from '@ringwatch/partition';
import { METRIC_NAME, type Labels } from '@ringwatch/promql';
import { Origin, PartitionHead } from '@ringwatch/series-index';
import { expiredUntil, expiryOf, type HostRetention } from '../../model/expiry.ts';
import { seriesLabels, targetLabels } from '../../model/host-labels.ts';
import type { Past } from '../../model/past.ts';
import type { OriginEvent } from './feed-protocol.ts';
import { FutureSamples } from './future-samples.ts';
import type { HostPages } from './host-pages.ts';

export const NO_SERIES = -1;
const NO_PAGES: readonly HostPages[] = [];

export class HostOrigin extends Origin {
  readonly hostId: string;
  readonly kind: 'imported' | 'reported';
  /** The labels that all series of the reports carry. Undefined for imported series. */
  readonly target: Labels | undefined;
  readonly retention: HostRetention;
  readonly shortestRetentionMs: number;
  readonly future: FutureSamples | undefined;
  oldestMs: number;
  /** False once the head has rounded the timestamp of a report, or renamed or dropped a label of its key. */
  isVerbatim = true;
  /** The id of each series number, or of each column of `schema`. */
  ids: number[] = [];
  schema: { readonly number: number; readonly texts: readonly string[] } | undefined;
  /** All series of the reports. */
  readonly reportedIds: number[] = [];
  /** The pages that the page cache holds or is loading. */
  pages = NO_PAGES;
  #lastRun: Run | undefined;

  constructor(
    readonly head: HostedHead,
    { hostId, labels, fromMs, oldestMs, retention, future }: OriginEvent,
  ) {
    super(fromMs);
    this.hostId = hostId;
    this.kind = labels === undefined ? 'imported' : 'reported';
    this.target = labels && targetLabels(hostId, labels);
    this.oldestMs = oldestMs;
    this.retention = retention;
    this.future = future && new FutureSamples(future);
    const pastMs = retention.past.flatMap((one) => [one.retentionMs, one.replaced?.expiredByMs ?? Infinity]);
    this.shortestRetentionMs = Math.min(retention.retentionMs, ...pastMs);
    head.addOrigin(this);
    head.resetBounds();
  }

  setPast(past: Past): void {
    this.head.pasts.set(this.hostId, past);
    this.#lastRun = past.runs.at(-1);
  }

  extendPast(timeMs: number): void {
    if (this.#lastRun !== undefined && timeMs > this.#lastRun.lastMs) this.#lastRun.lastMs = timeMs;
  }

  /** True for an imported origin that has received every sample of the host's log entries. */
  get hasWholeLog(): boolean {
    return this.target === undefined && this.completeFromMs <= this.oldestMs;
  }

  internReported(key: SeriesKey): number {
    const { size } = this.head.index;
    const id = this.head.intern(this, seriesLabels(this.target as Labels, key));
    if (id === size) this.reportedIds.push(id);
    const isAltered = ([name, value]: SeriesKey['labels'][number]): boolean =>
      value === '' || name === METRIC_NAME || name in (this.target as Labels);
    if (key.labels.some(isAltered)) this.isVerbatim = false;
    return id;
  }

  /** Data up to the returned time may have expired. -Infinity if no data from `startMs` on has. */
  expiredUntilMs(startMs: number, nowMs: number): number {
    const fromMs = Math.max(startMs - 1, this.oldestMs);
    if (fromMs > nowMs - this.shortestRetentionMs) return -Infinity;
    const untilMs = Math.ceil(expiredUntil(expiryOf(this.retention, nowMs)) * 1_000);
    return fromMs > untilMs ? -Infinity : untilMs;
  }
}

export class HostedHead extends PartitionHead<HostOrigin> {
  /** True while the head has all origins of the partition and receives its entries. */
  isReady = false;
  removedOrigins = 0;
  /** By the id of a reporting host. */
  readonly pasts = new Map<string, Past>();
  #bounds: { readonly indexedFromMs: number; readonly retentionMs: number } | undefined;

  constructor(
    readonly partition: number,
    floorMs: number,
    /** Ascends with each new head of the thread. */
    readonly serial: number,
  ) {
    super(floorMs);
  }

  /** Whether the index has the series of every origin from `startMs` on, and none of that has expired. */
  isIndexedFrom(startMs: number, nowMs: number): boolean {
    this.#bounds ??= this.#computeBounds();
    return startMs >= this.#bounds.indexedFromMs && startMs - 1 > nowMs - this.#bounds.retentionMs;
  }

  /** Call it after an origin was added or removed, or its `indexedFromMs` changed. */
  resetBounds(): void {
    this.#bounds = undefined;
  }

  #computeBounds(): { indexedFromMs: number; retentionMs: number } {
    const bounds = { indexedFromMs: -Infinity, retentionMs: Infinity };
    for (const { isRemoved, indexedFromMs, shortestRetentionMs } of this.origins) {
      if (isRemoved) continue;
      bounds.indexedFromMs = Math.max(bounds.indexedFromMs, indexedFromMs);
      bounds.retentionMs = Math.min(bounds.retentionMs, shortestRetentionMs);
    }
    return bounds;
  }
}
