/**
 * Adds the rollups of one kind of series to the scan of a partition. It runs on the main thread.
 *
 * 1. Hours in which samples may have expired come from rollups. An expired range without them is a gap.
 * 2. A later hour comes from rollups only if that cannot change the result. The scan then skips its windows.
 */
import { blockViewOf } from '@ringwatch/history-blocks';
import { toFault } from '@ringwatch/kernel';
import type { Schema } from '@ringwatch/metrics';
import type { HostRecord } from '@ringwatch/partition';
import {
  causeOfFailure,
  MissingParts,
  type Missing,
  type ReplicaReader,
  type Scan,
} from '@ringwatch/replica';
import {
  expiredGaps,
  expiredUntil,
  intersect,
  rolledHours,
  rolledRanges,
  rollupsSince,
  type Expiry,
  type TimeRange,
} from '../../model/expiry.ts';
import { floorHour, HOUR_SECONDS, ROLLUP_SECONDS } from '../../model/hours.ts';
import {
  isUncut,
  sizeOfRollups,
  supportOf,
  type RollupPart,
  type RollupRequest,
} from '../../model/rollup-request.ts';
import type { SeriesFilter } from '../../model/series-filter.ts';
import type { ScanRequest } from '../scan-batch.ts';
import type { LocalRead } from './local-read.ts';

/** Fewer hours are cheaper to scan than to validate. */
const EXACT_HOURS_MIN = 3;
/**
 * A host's rollups of unexpired hours wait in memory for its turn. Beyond this size, its samples are scanned.
 */
const EXACT_BYTES_MAX = 1024 * 1024;

export interface RollupScanOptions extends Pick<Scan, 'wants'>, RollupRequest {
  readonly replica: ReplicaReader;
  readonly request: ScanRequest;
  readonly filter: SeriesFilter;
  /** A full store has evicted the samples before this time. Rollups serve them like expired samples. */
  readonly evictedUntil: number;
  readonly read: Pick<LocalRead, 'expiryOf' | 'pause'>;
}

/** The whole hours around the expired part of a scan, for one host. */
export interface ExpiredHours extends TimeRange {
  readonly host: HostRecord;
  readonly expiry: Expiry;
  readonly expired: readonly TimeRange[];
  /** Reports a range that has no rollups. */
  readonly addUncovered: (range: TimeRange) => void;
  readonly addGap: (gap: Missing) => void;
}

/** Rollups that stand in for all selected samples of some hours. */
export interface ExactRollups {
  readonly hours: readonly number[];
  readonly parts: readonly RollupPart[];
}

/** The rollups of reports, or of imported series. Hours are given by their start, in Unix seconds. */
export interface RollupSource {
  /** The times of an hour that no range may divide, in milliseconds from its start. */
  readonly span: { readonly firstMs: number; readonly lastMs: number };
  expired(hours: ExpiredHours): AsyncIterable<RollupPart>;
  schemas(hours: ExpiredHours): AsyncIterable<Schema>;
  /** @param hours ascending, and not empty. */
  exact(host: HostRecord, hours: readonly number[]): AsyncIterable<ExactRollups>;
}

export class RollupScan {
  readonly #gaps = new MissingParts();
  readonly #uncovered = new Map<HostRecord, readonly Missing[]>();
  readonly #uncutHours: readonly number[];
  readonly #plans = new Map<HostRecord, Promise<{ hours: Set<number>; parts: RollupPart[] }>>();
  readonly #nowMs: number;

  constructor(
    private readonly options: RollupScanOptions,
    private readonly source: RollupSource,
  ) {
    this.#nowMs = options.replica.nowMs;
    this.#uncutHours = this.#findUncutHours();
  }

  /** The failed reads. */
  get gaps(): readonly Missing[] {
    return this.#gaps.all;
  }

  /** See {@link Scan.wantsOf}. Undefined if no window can be skipped. */
  get wantsOf(): Scan['wantsOf'] {
    if (this.#uncutHours.length < EXACT_HOURS_MIN) return undefined;
    return async (host) => {
      const plan = this.#plans.getOrInsertComputed(host, () => this.#plan(host));
      const { hours } = await plan;
      return (from, to) => !hours.has(floorHour(from)) && this.options.wants?.(from, to) !== false;
    };
  }

  /** The expired ranges that the host's rollups did not serve. Undefined if they were not read. */
  uncoveredOf(host: HostRecord): readonly Missing[] | undefined {
    return this.#uncovered.get(host);
  }

  /** Whether {@link partsOf} or {@link schemasOf} may yield anything. */
  concerns(host: HostRecord): boolean {
    return this.#plans.has(host) || this.#keptSince(host) > this.options.request.start;
  }

  /** Call it after the last read of the host's store. */
  async *partsOf(host: HostRecord): AsyncGenerator<RollupPart> {
    yield* this.#readExpired(host, (hours) => this.source.expired(hours));
    const plan = await this.#plans.get(host);
    this.#plans.delete(host);
    yield* plan?.parts ?? [];
  }

  schemasOf(host: HostRecord): AsyncGenerator<Schema> {
    return this.#readExpired(host, (hours) => this.source.schemas(hours));
  }

  async *#readExpired<T>(
    host: HostRecord,
    read: (hours: ExpiredHours) => AsyncIterable<T>,
  ): AsyncGenerator<T> {
    const { request, evictedUntil, replica } = this.options;
    const expiry = this.#expiryOf(host);
    const expired = rolledRanges(expiry, evictedUntil, request);
    // After a failure the store is not tried again, so that its timeout is paid once.
    if (expired.length === 0 || this.gaps.some(({ cause }) => cause === 'unavailable')) return;
    const { start, end } = rolledHours(expired, request, this.#nowMs);
    const uncovered = new MissingParts();
    const addUncovered = (range: TimeRange): void =>
      uncovered.add(expiredGaps(expiry, intersect(range, request)));
    const addGap = (gap: Missing): void => this.#gaps.add([gap]);
    addUncovered({ start: 0, end: Math.max(start, rollupsSince(expiry, this.#nowMs)) });
    addUncovered({ start: Math.min(unrolledFromOf(replica), end), end });
    try {
      if (start < end) yield* read({ host, expiry, expired, start, end, addUncovered, addGap });
    } catch (error) {
      await this.options.read.pause(); // Rethrows a cancellation.
      const fault = toFault(error);
      addGap({ what: 'history', from: start, to: end, why: fault.detail, cause: causeOfFailure(fault) });
    }
    this.#uncovered.set(host, uncovered.all);
  }

  async #plan(host: HostRecord): Promise<{ hours: Set<number>; parts: RollupPart[] }> {
    const plan = { hours: new Set<number>(), parts: [] as RollupPart[] };
    const keptSince = this.#keptSince(host);
    const candidates = this.#uncutHours.filter((hour) => hour > keptSince);
    let bytes = 0;
    try {
      for await (const { hours, parts } of candidates.length === 0
        ? []
        : this.source.exact(host, candidates)) {
        for (const hour of hours) plan.hours.add(hour);
        plan.parts.push(...parts);
        for (const part of parts) bytes += sizeOfRollups(part);
        if (bytes > EXACT_BYTES_MAX) break;
      }
    } catch {
      // The samples serve the remaining hours, and their read reports a store that fails.
    }
    return plan;
  }

  #findUncutHours(): number[] {
    const { request, ranges, use } = this.options;
    if (ranges === undefined || supportOf(use).exact.length === 0) return [];
    const { firstMs, lastMs } = this.source.span;
    const now = this.#nowMs / 1_000;
    const hours: number[] = [];
    const end = Math.min(request.end, now - HOUR_SECONDS);
    for (
      let hour = floorHour(Math.max(request.start, now - ROLLUP_SECONDS));
      hour < end;
      hour += HOUR_SECONDS
    )
      if (isUncut(ranges, hour * 1_000 + firstMs, hour * 1_000 + lastMs)) hours.push(hour);
    return hours;
  }

  #keptSince(host: HostRecord): number {
    return Math.max(expiredUntil(this.#expiryOf(host)), this.options.evictedUntil);
  }

  #expiryOf(host: HostRecord): Expiry {
    return this.options.read.expiryOf(this.options.replica, host, this.#nowMs);
  }
}

/** See {@link RollupScanOptions.evictedUntil}. An empty read of the embedded store reports the time. */
export async function evictedUntilOf(
  { targets }: ReplicaReader,
  { hostId }: HostRecord,
  start: number,
): Promise<number> {
  const target = targets.isShared ? undefined : targets.soleHistoryOf(hostId)?.target;
  const stored = await target?.samples?.pages(hostId, { start, end: 0 }).catch(() => undefined);
  return stored?.keptSince ?? 0;
}

/** After a long stop, the log's rows get their rollups only once they are flushed and sealed. */
function unrolledFromOf(replica: ReplicaReader): number {
  const { isShared, histories } = replica.targets;
  if (isShared) return Infinity;
  const unflushedFrom = replica.flush.unflushedFrom > 0 ? replica.flush.unflushedFrom : Infinity;
  const unsealed = histories.map(({ target }) => blockViewOf(target)?.unrolledFrom ?? Infinity);
  return Math.min(unflushedFrom, ...unsealed);
}
