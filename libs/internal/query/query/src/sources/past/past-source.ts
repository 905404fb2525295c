/**
 * Gives the series of reports the labels that their host had at their time, and their ends. It wraps the
 * other stored sources, which know only the present labels, so a result does not depend on its tier.
 * A request that touches no change of labels and no end passes through.
 */
import { findRun } from '@ringwatch/partition';
import { METRIC_NAME, type Matcher } from '@ringwatch/promql';
import { HOUR_MS } from '@ringwatch/samples';
import { UP_MATCHERS } from '../../model/alias-selector.ts';
import { dependsOnHost, keyOfLabels, seriesLabels } from '../../model/host-labels.ts';
import { findLabelSpans, isRelabelled, targetOf, type LabelSpan, type Past } from '../../model/past.ts';
import { isListingFull } from '../listings.ts';
import { RegexMatchers } from '../regex-matchers.ts';
import { intersectionOf, possibleHostsOf } from '../../model/selector-hosts.ts';
import { listedValues, SeriesFilter } from '../../model/series-filter.ts';
import { UP } from '../../model/up.ts';
import type {
  BatchStream,
  ListedSeries,
  Listing,
  ListRequest,
  Selector,
  SeriesRequest,
  Source,
  SourceRead,
} from '../source.ts';
import { applyPasts } from './apply-pasts.ts';
import { mayHaveSubjects, widenForRollups } from './series-ends.ts';

/** The estimated size of a listed series. */
const LISTED_BYTES = 500;

export const PAST_SOURCE: Source = {
  async select(read) {
    const { request } = read;
    const unclaimed = { streams: [], remaining: read.slices };
    // A typed query identifies a series by its host and key.
    if (request.origin === 'imported' || request.exactRange !== undefined) return unclaimed;
    if (await lacksStoredUp(read))
      return { streams: [read.selectWrapped({ ...request, origin: 'imported' })], remaining: [] };
    const marksEnds = request.firstInstantMs !== undefined || request.needsMarkers === true;
    const ofEnds = mayHaveSubjects(request.matchers) ? 'all' : 'ended';
    const span = widenForRollups(request, read.context.nowMs());
    const pasts = await read.readPasts(marksEnds ? ofEnds : 'relabelled', span);
    if (pasts.length === 0) return unclaimed;
    const relabelled = pasts.filter((past) => isRelabelled(past, span));
    const streams = relabelled.length === 0 ? [read.selectWrapped(request)] : selectApart(read, relabelled);
    const options = { pasts, relabelled, span, marksEnds };
    return { streams: streams.map((stream) => applyPasts(read, stream, options)), remaining: [] };
  },

  async list(read, listing) {
    const { request } = read;
    if (request.origin === 'imported' || request.isActiveOnly === true) return read.slices;
    const relabelled = await read.readPasts('relabelled');
    if (relabelled.length === 0) return read.slices;
    await read.listWrapped({ ...request, exceptReportsOf: relabelled.map(({ hostId }) => hostId) }, listing);
    const spans = relabelled.flatMap((past) =>
      findLabelSpans(past, request)
        .filter((span) => !isSilentIn(past, span))
        .map((span) => ({ ...span, past })),
    );
    for (const same of Map.groupBy(spans, ({ startMs, endMs }) => `${startMs} ${endMs}`).values())
      if (!isListingFull(listing)) await listSpan(read, same, listing);
    return [];
  },
};

/**
 * Whether the request selects only `up`, without rollups, and no report in its range has such a metric.
 * Expired reports are then no gap, because the computed `up` does not need them.
 */
async function lacksStoredUp(read: SourceRead<SeriesRequest>): Promise<boolean> {
  const { context, request } = read;
  const { matchers, startMs, endMs, scope, hostIds, rollups, origin } = request;
  if (rollups !== undefined || origin !== undefined || startMs > context.nowMs() - HOUR_MS) return false;
  const names = listedValues(matchers, METRIC_NAME);
  if (names?.length !== 1 || names[0] !== UP) return false;
  let isStored = false;
  const ofReports = { matchers: UP_MATCHERS, startMs, endMs, scope, origin: 'reported' } as const;
  await read.listWrapped(
    { ...ofReports, hostIds: intersectionOf(possibleHostsOf(matchers).reported, hostIds) },
    { of: 'series', add: () => void (isStored = true), isFull: () => isStored },
  );
  return !isStored;
}

/** Only samples and the rollups of expired hours can be divided at a change of labels. */
function selectApart(read: SourceRead<SeriesRequest>, relabelled: readonly Past[]): BatchStream[] {
  const { request } = read;
  const rollups = request.rollups && { use: request.rollups.use };
  // The newest sample before an instant would not show that a series with earlier labels has ended.
  const everySample = { rollups, firstInstantMs: undefined, needsStoredKeys: true };
  const own = { ...request, ...toAnyLabels(request, relabelled), ...everySample };
  return [read.selectWrapped({ ...request, exceptReportsOf: own.hostIds }), read.selectWrapped(own, {})];
}

/** Selects the reports of the hosts by the matchers that none of their labels can affect. */
function toAnyLabels(
  { matchers }: Selector,
  pasts: readonly Past[],
): { readonly matchers: Matcher[]; readonly hostIds: string[]; readonly origin: 'reported' } {
  const labelSets = pasts.flatMap((past) => [past, ...past.periods]);
  const names = new Set(labelSets.flatMap(({ labels }) => Object.keys(labels)));
  return {
    matchers: matchers.filter(({ name }) => !dependsOnHost(name, names)),
    hostIds: pasts.map(({ hostId }) => hostId),
    origin: 'reported',
  };
}

/** A listing counts whole chunks, so it would give such a span the series of the next one. */
function isSilentIn({ runs }: Past, { startMs, endMs }: LabelSpan): boolean {
  const run = runs[findRun(runs, endMs)];
  return run !== undefined && run.source !== 'estimated' && run.lastMs < startMs;
}

/** @param spans have the same times. */
async function listSpan(
  read: SourceRead<ListRequest>,
  spans: readonly (LabelSpan & { readonly past: Past })[],
  listing: Listing,
): Promise<void> {
  const { context, request } = read;
  const regexes = new RegexMatchers(context, request.matchers);
  const filter = new SeriesFilter(regexes.plain);
  const byHost = new Map(
    spans.filter(({ target }) => filter.mayMatchHost(target)).map((one) => [one.past.hostId, one]),
  );
  if (byHost.size === 0) return;
  const found: ListedSeries[] = [];
  const add = (series: ListedSeries): void => {
    const { past, target } = byHost.get(series.hostId) as (typeof spans)[number];
    const labels = seriesLabels(target, keyOfLabels(targetOf(past.hostId, past.labels), series.labels));
    if (filter.matches(labels)) found.push({ ...series, labels });
    context.checkMemory(found.length * LISTED_BYTES);
  };
  const { startMs, endMs } = spans[0] as LabelSpan;
  const own = toAnyLabels(
    request,
    Array.from(byHost.values(), ({ past }) => past),
  );
  await read.listWrapped({ ...request, ...own, startMs, endMs }, { of: 'series', add, isFull: () => false });
  for (const series of await regexes.filter(found, ({ labels }) => labels)) listing.add(series);
}
