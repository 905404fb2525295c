/**
 * Keeps the evaluated steps of PromQL range queries, in one entry per query and hour.
 *
 * 1. A query first reads the current revisions through the read port. A cached step is reused only if none of
 *    the windows that it read has changed or expired, so the result has every report and sample that was
 *    acknowledged before the query began.
 * 2. Revisions are read before the data. A concurrent write therefore invalidates the new entry.
 * 3. The key includes the caller's scope.
 * 4. A result with gaps, staleness, warnings or infos is never cached, because those describe a whole range.
 *    Only the notice of the rollups' resolution is known to belong to the expired steps.
 * 5. A result with a histogram is never cached, because an entry holds only floats.
 *
 * Tested against uncached queries in cache-model.spec.ts.
 */
import type { Clock } from '@ringwatch/kernel';
import type { QueryResult, Series } from '@ringwatch/promql';
import { LRUCache } from 'lru-cache';
import type { TimeRange } from '../../model/expiry.ts';
import { HOUR_SECONDS } from '../../model/hours.ts';
import type { RevisionsBatch } from '../../port/revision-batch.ts';
import { ENTRY_AGE_MS_MAX, type CacheUsage } from '../../runtime/cache-usage.ts';
import { readRevisions } from '../../select/select.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { RESOLUTION_NOTICE } from '../promql/reduce-rollups.ts';
import { RangePlan, type RangeQuery, type Segment, type StepRange, type Steps } from './range-plan.ts';
import {
  blockOf,
  joinSeries,
  seriesIn,
  withKeys,
  type KeyedSeries,
  type SeriesBlock,
} from './series-block.ts';

/** The estimated size of an entry's key and objects. */
const ENTRY_BYTES = 1_000;
/** One query may fill this fraction of the cache, so that it cannot evict all other queries. */
const QUERY_FRACTION_MAX = 1 / 2;

interface Entry {
  /** The times of the first and the last step. */
  readonly firstMs: number;
  readonly lastMs: number;
  readonly block: SeriesBlock;
  readonly base: string;
  /** The revisions of the windows that the steps read, from `firstWindow` on. */
  readonly firstWindow: number;
  readonly revisions: Float64Array;
  /** The monotonic time at which the oldest step was evaluated. */
  readonly evaluatedMs: number;
  /** Whether its expired steps had the notice of the resolution. */
  readonly hasNotice: boolean;
}

/** The state of one query. */
interface Lookup {
  readonly plan: RangePlan;
  readonly current: RevisionsBatch;
  readonly context: QueryContext;
  readonly nowMs: number;
  /** 1 for each step that comes from the cache. */
  readonly isCached: Uint8Array;
  readonly segments: readonly (Segment & { readonly entry: Entry | undefined })[];
}

export type EvaluateRange = (range: StepRange) => Promise<QueryResult>;

export class ResultCache {
  readonly #entries: LRUCache<string, Entry>;
  #counts = { hits: 0, misses: 0 };

  /** @param bytesMax at least 1. */
  constructor(
    private readonly bytesMax: number,
    private readonly clock: Pick<Clock, 'monotonicMs'>,
  ) {
    const sizeCalculation = ({ block, revisions }: Entry): number =>
      ENTRY_BYTES + block.bytes + revisions.byteLength;
    this.#entries = new LRUCache({ maxSize: bytesMax, sizeCalculation });
  }

  /** Returns the current size, and the steps that were reused or evaluated since the previous call. */
  takeUsage(): CacheUsage {
    const usage = { ...this.#counts, bytes: this.#entries.calculatedSize };
    this.#counts = { hits: 0, misses: 0 };
    return usage;
  }

  /** Returns the result of `evaluate(query)`, and calls it only for the steps that are not cached. */
  async evaluate(query: RangeQuery, context: QueryContext, evaluate: EvaluateRange): Promise<QueryResult> {
    const bypass = (reason: string): Promise<QueryResult> => {
      context.profile?.bypassResultCache(reason);
      return evaluate(query);
    };
    const plan = RangePlan.of(query, context);
    if (typeof plan === 'string') return bypass(plan);
    const current = await readRevisions(context, plan.revisionsRequest);
    if (current === undefined) return bypass('a partition or store is unavailable or has a gap');
    const lookup = this.#lookUp(plan, current, context);
    const evaluated = new Map<number, Iterable<KeyedSeries>>();
    let hasNotice = false;
    for (const { first, last } of plan.missingRanges(lookup.isCached)) {
      lookup.isCached.fill(0, first, last + 1);
      const range = { startMs: plan.timeOf(first), endMs: plan.timeOf(last), stepMs: query.stepMs };
      const result = await evaluate(range);
      context.resetSeries();
      hasNotice ||= result.infos.includes(RESOLUTION_NOTICE);
      if (!isCacheable(result)) {
        this.#count(lookup, 0);
        if (first === 0 && last === plan.steps - 1) return result;
        context.resetSamples();
        return evaluate(query);
      }
      evaluated.set(first, withKeys((result.value as { readonly series: readonly Series[] }).series));
    }
    const series = await joinSeries(piecesOf(lookup, evaluated), context);
    this.#count(
      lookup,
      lookup.isCached.reduce((sum, flag) => sum + flag, 0),
    );
    hasNotice ||= reusesNotice(lookup);
    if (context.gaps.length === 0 && context.stalenessMs === 0) await this.#store(lookup, series, hasNotice);
    return { value: { type: 'matrix', series }, warnings: [], infos: hasNotice ? [RESOLUTION_NOTICE] : [] };
  }

  #count({ plan, context }: Lookup, cachedSteps: number): void {
    this.#counts.hits += cachedSteps;
    this.#counts.misses += plan.steps - cachedSteps;
    context.profile?.useResultCache(cachedSteps, plan.steps - cachedSteps);
  }

  #lookUp(plan: RangePlan, current: RevisionsBatch, context: QueryContext): Lookup {
    const [nowMs, isCached] = [this.clock.monotonicMs(), new Uint8Array(plan.steps)];
    const segments = plan.segments().map((segment) => {
      const entry = this.#entries.get(segment.key);
      if (entry?.base !== current.base || nowMs - entry.evaluatedMs >= ENTRY_AGE_MS_MAX)
        return { ...segment, entry: undefined };
      markValidSteps(isCached, segment, entry, plan, current);
      return { ...segment, entry };
    });
    for (const { start, end } of expiringRanges(current)) {
      const first = plan.stepAt(start * 1_000 - plan.toMs);
      const last = plan.stepAt(end * 1_000 - plan.fromMs);
      isCached.fill(0, Math.max(0, first), Math.max(0, last + 1));
    }
    return { plan, current, context, nowMs, isCached, segments };
  }

  async #store(lookup: Lookup, series: readonly KeyedSeries[], hasNotice: boolean): Promise<void> {
    const { plan, current, context, nowMs, isCached } = lookup;
    const offset = plan.revisionsRequest.firstWindow;
    let bytes = 0;
    // A series may yet end before a future step, without any write.
    const present = plan.stepAt(context.nowMs());
    for (const { key, first, last: planned, entry } of lookup.segments) {
      const last = Math.min(planned, present);
      if (last < first) return;
      const flags = isCached.subarray(first, last + 1);
      const [firstMs, lastMs] = [plan.timeOf(first), plan.timeOf(last)];
      const isUnchanged = entry !== undefined && !flags.includes(0);
      const block = isUnchanged ? entry.block : await blockOf(series, firstMs, lastMs, context);
      if ((bytes += block.bytes) > this.bytesMax * QUERY_FRACTION_MAX) return;
      if (isUnchanged) continue;
      const [firstWindow, endWindow] = plan.windowsOf({ first, last });
      const revisions = current.revisions.slice(firstWindow - offset, endWindow - offset);
      const evaluatedMs = entry !== undefined && flags.includes(1) ? entry.evaluatedMs : nowMs;
      const { base } = current;
      this.#entries.set(key, {
        firstMs,
        lastMs,
        block,
        base,
        firstWindow,
        revisions,
        evaluatedMs,
        hasNotice,
      });
    }
  }
}

function isCacheable({ value, warnings, infos }: QueryResult): boolean {
  if (warnings.length > 0 || infos.some((info) => info !== RESOLUTION_NOTICE)) return false;
  return 'series' in value && value.series.every(({ histograms }) => histograms === undefined);
}

/** The times whose data may have expired since any entry was evaluated. Rollups replace whole hours. */
function expiringRanges({ expiryEdges }: RevisionsBatch): TimeRange[] {
  const marginSeconds = HOUR_SECONDS + ENTRY_AGE_MS_MAX / 1_000;
  return expiryEdges.map((end) => ({ start: end - marginSeconds, end }));
}

function reusesNotice({ plan, current, isCached, segments }: Lookup): boolean {
  const lastExpired = plan.stepAt(current.expiredUntil * 1_000 - plan.fromMs);
  return segments.some(
    ({ first, last, entry }) =>
      (entry?.hasNotice ?? false) &&
      isCached.subarray(first, Math.max(0, Math.min(last, lastExpired) + 1)).includes(1),
  );
}

function markValidSteps(
  isCached: Uint8Array,
  segment: Steps,
  entry: Entry,
  plan: RangePlan,
  current: RevisionsBatch,
): void {
  const first = Math.max(segment.first, plan.stepAt(entry.firstMs));
  const last = Math.min(segment.last, plan.stepAt(entry.lastMs));
  if (first > last) return;
  isCached.fill(1, first, last + 1);
  const [firstWindow, endWindow] = plan.windowsOf({ first, last });
  for (let window = firstWindow; window < endWindow; window++) {
    const revision = current.revisions[window - plan.revisionsRequest.firstWindow];
    if (revision === entry.revisions[window - entry.firstWindow]) continue;
    const readers = plan.readersOf(window);
    isCached.fill(0, Math.max(first, readers.first), Math.min(last, readers.last) + 1);
  }
}

/** The cached and the evaluated parts of the result, in time order. `evaluated` is keyed by first step. */
function piecesOf(
  { plan, isCached, segments }: Lookup,
  evaluated: ReadonlyMap<number, Iterable<KeyedSeries>>,
): Iterable<KeyedSeries>[] {
  const pieces: Iterable<KeyedSeries>[] = [];
  for (const { first, last, entry } of segments) {
    for (let step = first; step <= last; step++) {
      const fresh = evaluated.get(step);
      if (fresh !== undefined) pieces.push(fresh);
      if (entry === undefined || isCached[step] === 0) continue;
      const fromMs = plan.timeOf(step);
      while (step < last && isCached[step + 1] === 1) step++;
      pieces.push(seriesIn(entry.block, fromMs, plan.timeOf(step)));
    }
  }
  return pieces;
}
