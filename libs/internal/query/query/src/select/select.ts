/** The entry points through which every consumer reads series. */
import type { Labels, Matcher } from '@ringwatch/promql';
import type { Past, PastRequest } from '../model/past.ts';
import type { KeyedSeries } from '../model/rolled-series.ts';
import type { RevisionsBatch, RevisionsRequest } from '../port/revision-batch.ts';
import { createBatch, type Batch } from '../sources/batch.ts';
import type { QueryContext } from '../sources/query-context.ts';
import type {
  BatchStream,
  Feedback,
  Listing,
  ListRequest,
  Reach,
  Selector,
  SeriesRequest,
} from '../sources/source.ts';
import { HistogramJoiner } from './histogram-joiner.ts';
import { completeSeries, findSeries, requestSamples } from './one-series.ts';
import { Planner } from './planner.ts';
import { SeriesJoiner, type SelectionObserver } from './series-joiner.ts';
import type { WarningSink } from './warnings.ts';

export interface DistinctOptions extends SelectionObserver, Pick<Feedback, 'condenserOf'> {
  /** Returns false for a stored series that the query must not see. It does not count towards the limit. */
  readonly filter?: ((hostId: string, labels: Labels) => boolean) | undefined;
  /** Is told of the samples of histograms that are omitted. */
  readonly warn?: WarningSink | undefined;
}

/** Yields the series as they are stored. The caller counts them, if it holds them. */
export function select(context: QueryContext, request: SeriesRequest, feedback?: Feedback): BatchStream {
  return new Planner(context, request, feedback).select(context.sources.stored);
}

/**
 * Yields the stored series and then the derived series, with each label set once. Timestamps are
 * milliseconds. A native histogram is one series, with `histograms`.
 * @throws {Fault} when the query passes one of its limits.
 */
export function selectDistinct(
  context: QueryContext,
  request: SeriesRequest,
  options: DistinctOptions = {},
): BatchStream {
  const joined = joinSources(context, request, options);
  return completeSeries(joined, (series) => selectSamples(context, request, series, options.warn));
}

/** Selects one series of a request with every stored sample, where its summaries cannot serve the query. */
export async function selectSamples(
  context: QueryContext,
  request: SeriesRequest,
  series: KeyedSeries,
  warn: WarningSink | undefined,
): Promise<KeyedSeries> {
  // The query has already counted the series and its samples.
  const own = context.with({});
  const found = await findSeries(selectDistinct(own, requestSamples(request, series), { warn }), series);
  context.addPeerGaps(own.gaps);
  context.stalenessMs = Math.max(context.stalenessMs, own.stalenessMs);
  return found;
}

async function* joinSources(
  context: QueryContext,
  request: SeriesRequest,
  options: DistinctOptions,
): BatchStream {
  const { matchers } = request;
  const { filter, condenserOf } = options;
  const derived = context.sources.derived.filter((source) => source.reachOf(context, matchers) !== undefined);
  const joiner = new SeriesJoiner(context, derived, options);
  const histograms = new HistogramJoiner(context, request, options.warn);
  const addStored = (batches: readonly Batch[]): Batch[] =>
    joiner.addStored(filter === undefined ? batches : batches.map((batch) => filterBatch(batch, filter)));
  for await (const batches of select(context, request, { condenserOf }))
    yield addStored(histograms.add(batches));
  if (!histograms.isEmpty) yield addStored(histograms.finish());
  for (const source of request.origin === 'imported' ? [] : derived)
    for await (const batches of new Planner(context, request).select([source]))
      yield joiner.addDerived(batches);
  const held = joiner.finish();
  if (held.length > 0) yield held;
}

/** Returns the pasts of the reporting hosts that the request needs. */
export function selectPasts(
  context: QueryContext,
  request: PastRequest & Pick<Selector, 'scope' | 'hostIds'>,
): Promise<Past[]> {
  return new Planner(context, { ...request, matchers: [], origin: 'reported' as const }).findPasts();
}

/** Lists the series that match any of the requests: the stored series, and then the derived series. */
export async function list(
  context: QueryContext,
  requests: readonly ListRequest[],
  listing: Listing,
): Promise<void> {
  await listStored(context, requests, listing);
  await listDerived(context, requests, listing);
}

export async function listStored(
  context: QueryContext,
  requests: readonly ListRequest[],
  listing: Listing,
): Promise<void> {
  for (const request of requests) await new Planner(context, request).list(context.sources.stored, listing);
}

export async function listDerived(
  context: QueryContext,
  requests: readonly ListRequest[],
  listing: Listing,
): Promise<void> {
  for (const source of context.sources.derived)
    for (const request of requests) await new Planner(context, request).list([source], listing);
}

/** Returns the reach of each derived source that has series of the selector. */
export function derivedReaches(context: QueryContext, matchers: readonly Matcher[]): Reach[] {
  return context.sources.derived.flatMap((source) => source.reachOf(context, matchers) ?? []);
}

/** Sums the revisions of all sources. @returns undefined if they cannot vouch for any cached result. */
export async function readRevisions(
  context: QueryContext,
  request: RevisionsRequest,
): Promise<RevisionsBatch | undefined> {
  const batches: RevisionsBatch[] = [];
  for (const source of context.sources.stored) {
    for await (const batch of source.revisions?.(context, request) ?? []) {
      if (batch.gaps.length > 0) return undefined;
      batches.push(batch);
    }
  }
  const [first] = batches;
  if (first === undefined) return undefined;
  // Each broker that serves some of the partitions sends one batch, in any order. A base names the replicas
  // that it covers, so the revisions of another replica never validate an entry.
  const bases = batches.map(({ base }) => base).sort();
  return {
    ...first,
    base: bases.join(),
    expiredUntil: Math.max(...batches.map((batch) => batch.expiredUntil)),
    expiryEdges: batches.flatMap(({ expiryEdges }) => expiryEdges),
    revisions: first.revisions.map((_, i) =>
      batches.reduce((sum, { revisions }) => sum + (revisions[i] ?? 0), 0),
    ),
  };
}

function filterBatch(batch: Batch, filter: NonNullable<DistinctOptions['filter']>): Batch {
  const series = batch.series.filter(({ labels }) => filter(batch.host.hostId, labels));
  return series.length === batch.series.length ? batch : createBatch(batch, series);
}
