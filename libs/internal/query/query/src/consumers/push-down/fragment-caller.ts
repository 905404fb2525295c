/**
 * The coordinator's side of push-down. It uses the results of a fragment only once all brokers have
 * responded, so a fragment that any broker declines leaves no trace, and scans take its place.
 */
import { causeOfGap } from '@ringwatch/metrics';
import { OrderDependent, type FragmentResults, type RunFragment } from '@ringwatch/promql/internal';
import type { Missing } from '@ringwatch/replica';
import { intersectionOf, possibleHostsOf, type HostIds } from '../../model/selector-hosts.ts';
import {
  TOO_LARGE,
  type FragmentRequest,
  type FragmentResult,
  type StoredQuery,
} from '../../port/fragment-batch.ts';
import { SMALL_WORK_MAX } from '../../runtime/query-scheduler.ts';
import type { SeriesOwners } from '../../select/series-owners.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { readRows } from './row-codec.ts';
import { decodeTargets, shareSeries, type Targets } from './selected-targets.ts';

/** The result of one call, unless the query has the slot of a large query. */
const SMALL_RESULT_BYTES_MAX = 2 * 1024 * 1024;
/** Parts of a query's memory limit: for the result of one call, and of all calls of a fragment. */
const CALL_MEMORY_PART = 1 / 8;
const FRAGMENT_MEMORY_PART = 1 / 2;

interface Responses {
  readonly results: readonly FragmentResult[];
  readonly targets: readonly Targets[];
  readonly gaps: readonly Missing[];
}

export class FragmentCaller {
  constructor(
    private readonly query: StoredQuery,
    private readonly context: QueryContext,
    private readonly owners: SeriesOwners | undefined,
  ) {}

  readonly run: RunFragment = async (fragment, matchers) => {
    const { query, context } = this;
    const hostIds = intersectionOf(possibleHostsOf(matchers).all, query.hostIds);
    if (!context.partitionsOf(hostIds).some((one) => context.remotePartitions.includes(one)))
      return undefined;
    const largeBytes = context.limits.memoryBytesMax * CALL_MEMORY_PART;
    const request: FragmentRequest = {
      ...query,
      ...fragment,
      time: plainTime(query.time),
      hasAliases: context.hasAliases,
      stepsMax: context.limits.stepsMax,
      bytesMax: context.isLarge ? largeBytes : Math.min(largeBytes, SMALL_RESULT_BYTES_MAX),
      needsOwners: this.owners !== undefined,
      explain: context.profile !== undefined,
      isRule: context.isRule,
      allowsStale: true,
    };
    let outcome = await this.#call(request, hostIds);
    if (outcome === TOO_LARGE && request.bytesMax < largeBytes) {
      await context.checkpoint(SMALL_WORK_MAX + 1);
      outcome = await this.#call({ ...request, bytesMax: largeBytes }, hostIds);
    }
    if (typeof outcome !== 'string') return this.#accept(outcome);
    // An aggregation above the fragment would meet the same histograms, after they were scanned.
    if (outcome === OrderDependent.REASON) throw new OrderDependent();
    context.profile?.declinePushDown(outcome);
    return undefined;
  };

  /** @returns the reason if the fragment is declined. The remaining calls are then cancelled. */
  async #call(request: FragmentRequest, hostIds: HostIds): Promise<Responses | string> {
    const { context } = this;
    const results: FragmentResult[] = [];
    const gaps: Missing[] = [];
    let bytes = 0;
    for await (const { result, declined, ...batch } of context.probe('fragment', request, hostIds)) {
      if (declined !== undefined) return declined;
      gaps.push(...batch.gaps);
      if (result === undefined) continue;
      if (result.gaps.some(mayDependOnBroker)) return 'replica_degraded';
      for (const piece of result.pieces) bytes += piece.length;
      if (bytes > context.limits.memoryBytesMax * FRAGMENT_MEMORY_PART) return TOO_LARGE;
      gaps.push(...result.gaps);
      results.push(result);
    }
    const targets = results.map((result) => decodeTargets(result.targets));
    return shareSeries(targets) ? 'split_series' : { results, targets, gaps };
  }

  #accept({ results, targets, gaps }: Responses): FragmentResults {
    const { context } = this;
    context.addGaps(gaps);
    for (const { series, samples, stalenessMs, explanation } of results) {
      context.countSeries(series);
      context.countSamples(samples);
      context.stalenessMs = Math.max(context.stalenessMs, stalenessMs);
      if (explanation !== undefined) context.profile?.addFragment(explanation);
    }
    for (const { owners, truncatedHosts } of targets) {
      for (const { hostId, imported } of owners) this.owners?.record(hostId, imported);
      for (const hostId of truncatedHosts) this.owners?.truncatedHosts.add(hostId);
    }
    return {
      batches: readRows(results.flatMap(({ pieces }) => pieces)),
      warnings: results.flatMap(({ warnings }) => warnings),
      infos: results.flatMap(({ infos }) => infos),
    };
  }
}

/** The range of a cached query has further fields, such as its syntax tree. */
function plainTime(time: StoredQuery['time']): StoredQuery['time'] {
  return typeof time === 'number' ? time : { startMs: time.startMs, endMs: time.endMs, stepMs: time.stepMs };
}

/** The coordinator may reach a better replica than the evaluating broker did. */
function mayDependOnBroker(gap: Missing): boolean {
  const cause = causeOfGap(gap);
  return cause === 'unreachable' || cause === 'behind';
}
