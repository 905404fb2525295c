/**
 * Reduces the series of a Top-K query with summaries and rollups.
 *
 * A scan costs much more per host than a summary, so the edges of the range (series-bounds.ts) are pruned:
 *
 * 1. One read adds the whole windows, notes the summaries of the edges, and scans what has no summary.
 * 2. That gives each host a worst and a best possible value. The k-th best of the worst values is the
 *    threshold: at least k hosts reach it.
 * 3. The candidates are the hosts that may reach the threshold. Only their edges are scanned.
 *
 * Imported series have no summaries. PromQL reduces them, and a host that has any is never pruned.
 */
import { formatSeriesKey, isCounter, summarisedAs } from '@ringwatch/metrics';
import { METRIC_NAME } from '@ringwatch/promql';
import { rank } from '@ringwatch/top-k';
import { rollupsUntil, type TimeRange } from '../../model/expiry.ts';
import { INSTANCE } from '../../model/host-labels.ts';
import { listedValues, SeriesFilter } from '../../model/series-filter.ts';
import { selectHosts, selectRelabelled } from '../../select/host-selection.ts';
import { ONLY_SAMPLES, selectMetrics, type SeriesGroup } from '../../select/select-metrics.ts';
import { derivedReaches } from '../../select/select.ts';
import type { SeriesSink } from '../../select/series-sink.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { SeriesBounds, type SummarisedFunction } from './series-bounds.ts';
import type { TopQuery } from './top-request.ts';
import { ValueSet } from './value-set.ts';

const HOST_WORK = 20;

interface HostSeries {
  readonly hostId: string;
  readonly cohort: SeriesGroup;
  readonly series: SeriesBounds[];
  /** The edges that have a summary of the host. Its other edges are empty, or have been scanned. */
  hasHead: boolean;
  hasTail: boolean;
}

interface Selection {
  readonly metrics: readonly string[];
  /** The whole windows of the range. */
  readonly inner: TimeRange;
  readonly windowSeconds: number;
  readonly selects: (cohort: SeriesGroup, hostId: string, key: string) => boolean;
}

interface TopSink {
  readonly add: (hostId: string, value: number) => void;
  /** Adds the values of the imported series, before any call of `add`. @returns their hosts. */
  readonly addImported: () => Promise<ReadonlySet<string>>;
}

/**
 * Passes the value of each series of each candidate to `add`.
 * @returns the number of other hosts that have a value, or undefined if summaries cannot serve the query.
 */
export async function reduceSummaries(
  query: TopQuery,
  context: QueryContext,
  { add, addImported }: TopSink,
): Promise<number | undefined> {
  const { source, range, labels, scope } = query;
  if ('expression' in source || source.name === undefined) return undefined;
  const { name, matchers } = source;
  // Derived series have no summaries.
  if (derivedReaches(context, matchers).length > 0) return undefined;
  const filter = new SeriesFilter(matchers);
  const isSummarised = summarisedAs(isCounter(name)).some((known) => known === query.function);
  if (!isSummarised || !filter.matchesName(name)) return undefined;
  const metrics = [name.includes('{') ? formatSeriesKey(name) : name];
  const needsLabels = matchers.some((matcher) => matcher.name !== METRIC_NAME);
  const hostIds = listedValues(matchers, INSTANCE);
  // Only a label other than `instance` can tell the times of a host apart.
  const usesLabels = matchers.some((matcher) => matcher.name !== METRIC_NAME && matcher.name !== INSTANCE);
  const request = { scope, labels, metrics, needsLabels, hostIds };
  const relabelled = await selectRelabelled(context, { ...request, needsLabels: usesLabels }, range);
  if (relabelled.hostIds.size > 0) return undefined;
  const hosts = await selectHosts(context, request);
  const { windowSeconds } = hosts;
  const inner = {
    start: Math.ceil(range.start / windowSeconds) * windowSeconds,
    end: Math.floor(range.end / windowSeconds) * windowSeconds,
  };
  if (inner.start >= inner.end) return undefined;
  hosts.checkCost(range, true);
  const selects = (cohort: SeriesGroup, hostId: string, key: string): boolean =>
    !needsLabels || filter.matches(hosts.labelsOf(cohort, hostId, key));
  const fleet = new FleetBounds(context, query, { metrics, inner, windowSeconds, selects });
  for (const cohort of hosts.cohorts) await fleet.readSummaries(cohort);
  // The host of an imported series need not be its `instance`.
  const importing =
    hosts.hasSamples || Object.keys(labels).length > 0 || hostIds !== undefined
      ? await addImported()
      : new Set<string>();
  const candidates = await fleet.candidates(importing);
  for (const cohort of hosts.cohorts) await fleet.scanEdges(cohort, candidates);
  for (const { hostId, series } of candidates) for (const { value } of series) add(hostId, value);
  return fleet.hostCount - candidates.length;
}

class FleetBounds {
  readonly #hosts = new Map<string, HostSeries>();
  /** By series key and host id. Null for a series that the selector rejects. */
  readonly #series = new Map<string, Map<string, SeriesBounds | null>>();

  constructor(
    private readonly context: QueryContext,
    private readonly query: TopQuery,
    private readonly selection: Selection,
  ) {}

  get hostCount(): number {
    return this.#hosts.size;
  }

  async readSummaries(cohort: SeriesGroup): Promise<void> {
    const { range } = this.query;
    const { metrics, inner, windowSeconds } = this.selection;
    // An edge among the rollups is scanned, because a wider read could include an hour outside the range.
    const boundary = rollupsUntil(cohort.expiry);
    const widensHead = range.start < inner.start && inner.start > boundary;
    const widensTail = range.end > inner.end && inner.end >= boundary;
    const start = widensHead ? inner.start - windowSeconds : range.start;
    const end = widensTail ? inner.end + windowSeconds : range.end;
    const addSummary: SeriesSink['addSummary'] = (hostId, key, time, rollup) => {
      const series = this.#seriesOf(cohort, hostId, key);
      if (series === null) return;
      if (time >= inner.start && time < inner.end) return series.addSummary(time, rollup);
      series.addEdge(time, rollup);
      (this.#hosts.get(hostId) as HostSeries)[time < inner.start ? 'hasHead' : 'hasTail'] = true;
    };
    const intervals = { windows: true, hours: true };
    const request = { start, end, group: cohort, metrics, intervals, sampleRange: range, needed: range };
    await selectMetrics(this.context, request, { ...this.#sampleSink(cohort), addSummary });
  }

  /** Includes every host without finite bounds, so each host that is left out has a finite value. */
  async candidates(unbounded: ReadonlySet<string>): Promise<HostSeries[]> {
    const { k, order } = this.query;
    const hosts = [...this.#hosts.values()];
    const side = order === 'top' ? 1 : -1;
    const [worst, best] = [new Float64Array(hosts.length), new Float64Array(hosts.length)];
    for (const [i, { hostId, series }] of hosts.entries()) {
      const [from, to] = [this.#boundOf(series, side === 1 ? -1 : 1), this.#boundOf(series, side)];
      const isBounded = Number.isFinite(from) && Number.isFinite(to) && !unbounded.has(hostId);
      worst[i] = isBounded ? side * from : -Infinity;
      best[i] = isBounded ? side * to : Infinity;
      const pause = this.context.checkpoint(series.length * HOST_WORK);
      if (pause !== undefined) await pause;
    }
    if (hosts.length <= k) return hosts;
    const threshold = worst[rank(worst, k, 'top')[k - 1] as number] as number;
    return hosts.filter((_, i) => (best[i] as number) >= threshold);
  }

  async scanEdges(cohort: SeriesGroup, candidates: readonly HostSeries[]): Promise<void> {
    const { range } = this.query;
    const { metrics, inner } = this.selection;
    const edges = [
      ['hasHead', { start: range.start, end: inner.start }],
      ['hasTail', { start: inner.end, end: range.end }],
    ] as const;
    for (const [has, edge] of edges) {
      const hostIds = candidates.flatMap((host) => (host.cohort === cohort && host[has] ? host.hostId : []));
      if (hostIds.length === 0) continue;
      const request = {
        ...edge,
        group: { ...cohort, hostIds },
        metrics,
        intervals: ONLY_SAMPLES,
        needed: undefined,
      };
      await selectMetrics(this.context, request, this.#sampleSink(cohort));
    }
  }

  /** Every function of `together` is monotonic, so it turns the bounds of series into those of the host. */
  #boundOf(series: readonly SeriesBounds[], side: 1 | -1): number {
    if (series.length === 1) return (series[0] as SeriesBounds).bound(side);
    const bounds = new ValueSet();
    for (const one of series) bounds.add(one.bound(side));
    return bounds.combine(this.query.together);
  }

  #sampleSink(cohort: SeriesGroup): SeriesSink {
    return {
      wants: (hostId, key) => this.#series.get(key)?.get(hostId) !== null,
      addSamples: (hostId, key, times, values) =>
        this.#seriesOf(cohort, hostId, key)?.addSamples(times, values),
    };
  }

  #seriesOf(cohort: SeriesGroup, hostId: string, key: string): SeriesBounds | null {
    let byHost = this.#series.get(key);
    if (byHost === undefined) this.#series.set(key, (byHost = new Map()));
    const known = byHost.get(hostId);
    if (known !== undefined) return known;
    const isSelected = this.selection.selects(cohort, hostId, key);
    const series = isSelected ? new SeriesBounds(this.query.function as SummarisedFunction) : null;
    byHost.set(hostId, series);
    if (series === null) return null;
    this.context.countSeries(1);
    if (this.#hosts.get(hostId)?.series.push(series) === undefined)
      this.#hosts.set(hostId, { hostId, cohort, series: [series], hasHead: false, hasTail: false });
    return series;
  }
}
