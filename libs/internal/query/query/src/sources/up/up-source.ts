/** The source of the computed `up` of the hosts that send reports. It reads their pasts, and no report. */
import { compileMatcher, METRIC_NAME, type Labels, type Matcher } from '@ringwatch/promql';
import { markReused } from '@ringwatch/promql/internal';
import { seriesLabels } from '../../model/host-labels.ts';
import { compareCodeUnits } from '../../model/scan-order.ts';
import { SeriesFilter } from '../../model/series-filter.ts';
import { UP, UP_KEY } from '../../model/up.ts';
import { createBatch, type Batch } from '../batch.ts';
import { isListingFull } from '../listings.ts';
import { RegexMatchers } from '../regex-matchers.ts';
import type { BatchStream, DerivedSource, SeriesRequest, SourceRead } from '../source.ts';
import { countUpSamples, findStretches, upSamples, type Stretch } from './up-series.ts';

const BATCH_SAMPLES = 5_000;
/** The work that a host counts as, besides its samples. */
const HOST_WORK = 50;
/** A sample is held twice while it is computed. */
const SAMPLE_BYTES = 32;
const UNREAD = 'the past of some hosts is still being read from the store; retry shortly';

interface UpSeries {
  readonly hostId: string;
  readonly labels: Labels;
  readonly stretches: readonly Stretch[];
}

/** By the matchers of a cached expression. */
const matchesUp = new WeakMap<readonly Matcher[], boolean>();
/** By target. */
const upLabels = new WeakMap<Labels, Labels>();

export const UP_SOURCE: DerivedSource = {
  // `up` changes with the time alone, and depends on reports long before the lookback.
  reachOf: (_, matchers) =>
    mayMatch(matchers) ? 'the expression selects the computed series up' : undefined,

  select: (read) => ({ streams: [selectUp(read)], remaining: [] }),

  async list(read, listing) {
    const { request } = read;
    if (request.origin === 'imported' || !mayMatch(request.matchers)) return [];
    for (const { hostId, labels, stretches } of await findSeries(read)) {
      if (isListingFull(listing)) break;
      if (stretches.some(({ endMs }) => endMs >= request.startMs))
        listing.add({ hostId, origin: 'reported', labels, lifetime: request });
    }
    return [];
  },
};

function mayMatch(matchers: readonly Matcher[]): boolean {
  return matchesUp.getOrInsertComputed(matchers, () =>
    matchers.every((matcher) => matcher.name !== METRIC_NAME || compileMatcher(matcher)(UP)),
  );
}

async function* selectUp(read: SourceRead<SeriesRequest>): BatchStream {
  const { context, request } = read;
  let batches: Batch[] = [];
  let work = 0;
  for (const { hostId, labels, stretches } of await findSeries(read)) {
    const count = countUpSamples(stretches, request);
    context.countSamples(count);
    context.checkMemory(count * SAMPLE_BYTES);
    const series = { key: UP, labels, ...upSamples(stretches, request) };
    if (series.values.length > 0)
      batches.push(createBatch({ host: { hostId }, origin: 'reported', unit: 'ms' }, [series]));
    work += HOST_WORK + count;
    if (work < BATCH_SAMPLES) continue;
    yield batches;
    await context.checkpoint(work);
    batches = [];
    work = 0;
  }
  if (batches.length > 0) yield batches;
}

/** In the order of a scan. */
async function findSeries(read: SourceRead<SeriesRequest>): Promise<readonly UpSeries[]> {
  const { context, request } = read;
  const regexes = new RegexMatchers(context, request.matchers);
  const filter = new SeriesFilter(regexes.plain);
  const pasts = await read.readPasts('all');
  const neededFromMs = request.firstInstantMs ?? request.startMs;
  const found: UpSeries[] = [];
  let unreadUntilMs = -Infinity;
  const placed = pasts.map((past) => ({ past, partition: context.partitionOf(past.hostId) }));
  placed.sort((a, b) => a.partition - b.partition || compareCodeUnits(a.past.hostId, b.past.hostId));
  for (const { past } of placed) {
    const { hostId, isDormant, unreadBeforeMs = -Infinity } = past;
    unreadUntilMs = Math.max(unreadUntilMs, unreadBeforeMs);
    for (const [target, all] of findStretches(past, request, context.nowMs())) {
      const labels = upLabels.getOrInsertComputed(target, () => markReused(seriesLabels(target, UP_KEY)));
      const stretches = isDormant && context.isRule ? all.filter(({ value }) => value !== 0) : all;
      if (filter.matches(labels)) found.push({ hostId, labels, stretches });
    }
  }
  if (neededFromMs < unreadUntilMs)
    context.addGaps([{ what: 'history', to: unreadUntilMs / 1_000, why: UNREAD, cause: 'behind' }]);
  return regexes.filter(found, ({ labels }) => labels);
}
