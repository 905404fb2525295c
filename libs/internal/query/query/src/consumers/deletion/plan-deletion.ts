/** Finds the series that a deletion selects, and turns them into the tombstones of each partition. */
import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { PATTERNS_MAX } from '@ringwatch/access';
import type { DeleteSeriesReply, DeleteSeriesRequest } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { causeOfGap } from '@ringwatch/metrics';
import { toKeySelectors, type DeletedSeries, type KeySelectors } from '@ringwatch/partition';
import { formatLabels, METRIC_NAME, parseSelector } from '@ringwatch/promql';
import { PART_LABEL, refusePartMatchers } from '@ringwatch/samples';
import type { TimeSpan } from '@ringwatch/series-index';
import { findLabelSpans, type Past } from '../../model/past.ts';
import { UP } from '../../model/up.ts';
import { listDerived, listStored, selectPasts } from '../../select/select.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import type { ListedSeries, Listing, ListRequest } from '../../sources/source.ts';

/** Times are Unix milliseconds, both inclusive. */
interface PlannedEntry extends TimeSpan {
  readonly partition: number;
  /** True if it has only a part of the request's time. */
  readonly isPart: boolean;
  readonly series: readonly DeletedSeries[];
}

type HostGroup = DeletedSeries & { readonly hostIds: string[] };

/** The keys that the selectors match while a host has the same labels. */
interface KeySpan extends TimeSpan {
  readonly keys: KeySelectors | 'all';
}

export interface DeletionPlan {
  readonly summary: DeleteSeriesReply;
  /** A partition has several if the selectors match a host only while it had certain labels. */
  readonly entries: readonly PlannedEntry[];
}

/** Selectors are stored in the log, and evaluated on the thread that acknowledges writes. */
export const DELETION_SELECTORS_MAX = { count: 100, characters: 16_384 };
/** The end of an unbounded range, as in a listing. */
const END_OF_TIME_MS = 2 ** 40 * 1_000;
const EXAMPLES_MAX = { series: 20, hosts: 20 };
/** The memory of one counted series. */
const COUNTED_BYTES = 48;
/** With such a gap, no retry would find more series. */
const PERMANENT_CAUSES: readonly unknown[] = ['expired', 'evicted', 'lost', 'corrupt', 'conflict'];

/** @throws {Fault} `invalid_argument` for an invalid request, `unavailable` if the listing is incomplete. */
export async function planDeletion(
  request: DeleteSeriesRequest,
  context: QueryContext,
): Promise<DeletionPlan> {
  const selectors = parseSelectors(request);
  const startMs = Math.max(0, Math.ceil(request.startMs ?? 0));
  const endMs = Math.min(END_OF_TIME_MS, Math.floor(request.endMs ?? Infinity));
  const scope = request.onlyHosts?.patterns;
  const requests = selectors.map((matchers): ListRequest => ({
    matchers,
    startMs,
    endMs,
    scope,
    withParts: true,
  }));
  const found = new FoundSeries(context);
  if (startMs <= endMs) {
    await listStored(context, requests, found.listing('stored'));
    await listDerived(context, requests, found.listing('derived'));
  }
  const hostIds = [...found.reporting.keys()];
  const pasts = await selectPasts(context, { startMs, endMs, scope, hostIds, needs: 'all' });
  checkComplete(context);
  const entries = new Map<string, Omit<PlannedEntry, 'series'> & { groups: Map<string, HostGroup> }>();
  const add = (hostId: string, span: TimeSpan, series: Omit<DeletedSeries, 'hostIds'>): void => {
    const isPart = span.startMs !== startMs || span.endMs !== endMs;
    const place = { partition: context.partitionOf(hostId), isPart, ...span };
    const { groups } = entries.getOrInsertComputed(JSON.stringify(place), () => ({
      ...place,
      groups: new Map(),
    }));
    const id = series.origin === 'imported' ? '' : JSON.stringify(series);
    groups.getOrInsertComputed(id, () => ({ ...series, hostIds: [] })).hostIds.push(hostId);
  };
  for (const hostId of found.importing) add(hostId, { startMs, endMs }, { origin: 'imported', selectors });
  const hosts = new Set(found.importing);
  const wholeHosts = new Set<string>();
  for (const past of pasts) {
    const { hostId } = past;
    for (const { keys, ...span } of findKeySpans(past, selectors, { startMs, endMs })) {
      // `up` is computed from the times of the reports, so it goes only with whole reports.
      if (keys !== 'all' && (keys.length === 0 || found.reporting.get(hostId) === 'up')) continue;
      add(hostId, span, keys === 'all' ? { origin: 'reported' } : { origin: 'reported', selectors: keys });
      hosts.add(hostId);
      if (keys === 'all') wholeHosts.add(hostId);
    }
    await context.checkpoint(selectors.length * past.periods.length);
  }
  const summary = {
    series: found.stored.size,
    derivedSeries: found.countDerived((hostId) => !wholeHosts.has(hostId)),
    hosts: hosts.size,
    wholeReportHosts: wholeHosts.size,
    exampleSeries: found.examples.toSorted(),
    exampleHosts: [...hosts].sort().slice(0, EXAMPLES_MAX.hosts),
  };
  const planned = Array.from(entries.values(), ({ groups, ...place }) => ({
    ...place,
    series: [...groups.values()],
  }));
  return { summary, entries: planned };
}

/** Counts distinct series by a digest of their labels, so a deletion may select more series than a query. */
class FoundSeries {
  readonly stored = new Set<string>();
  readonly examples: string[] = [];
  readonly importing = new Set<string>();
  /** `up` for a host whose only matching series is its `up`. */
  readonly reporting = new Map<string, 'up' | 'keys'>();
  /** The host of each alias and `up`, by its digest. */
  readonly #derived = new Map<string, string>();

  constructor(private readonly context: QueryContext) {}

  listing(kind: 'stored' | 'derived'): Listing {
    return { of: 'series', isFull: () => false, add: (series) => this.#add(series, kind) };
  }

  countDerived(isKept: (hostId: string) => boolean): number {
    return [...this.#derived].filter(([digest, hostId]) => !this.stored.has(digest) && isKept(hostId)).length;
  }

  #add({ hostId, origin, labels }: ListedSeries, kind: 'stored' | 'derived'): void {
    // A histogram counts once, but its host needs a tombstone even if a cut write has left only parts.
    if (origin === 'imported' && PART_LABEL in labels) return void this.importing.add(hostId);
    const text = formatLabels(labels);
    const digest = hash('sha1', text, 'binary').slice(0, 8);
    const isUp = origin !== 'imported' && labels[METRIC_NAME] === UP;
    if (isUp && !this.reporting.has(hostId)) this.reporting.set(hostId, 'up');
    if (isUp || kind === 'derived') this.#derived.set(digest, hostId);
    else {
      if (origin === 'imported') this.importing.add(hostId);
      else this.reporting.set(hostId, 'keys');
      if (!this.stored.has(digest) && this.examples.length < EXAMPLES_MAX.series) this.examples.push(text);
      this.stored.add(digest);
    }
    this.context.checkMemory((this.stored.size + this.#derived.size) * COUNTED_BYTES);
  }
}

function parseSelectors({ selectors, startMs = 0, endMs = 0, onlyHosts }: DeleteSeriesRequest): KeySelectors {
  const { count, characters } = DELETION_SELECTORS_MAX;
  const length = selectors.reduce((sum, selector) => sum + selector.length, 0);
  if (selectors.length === 0) throw invalid('no match[] parameter provided');
  if (selectors.length > count || length > characters)
    throw invalid(
      `the deletion has ${selectors.length} selectors of ${length} characters, and the limits are ` +
        `${count} and ${characters}; split it into several requests`,
    );
  if (Number.isNaN(startMs) || Number.isNaN(endMs)) throw invalid('a time of the deletion is NaN');
  if ((onlyHosts?.patterns.length ?? 0) > PATTERNS_MAX)
    throw invalid(`the deletion has more than ${PATTERNS_MAX} host patterns`);
  return selectors.map((text) =>
    refusePartMatchers(parseSelector(text)).map(({ name, type, value }) => ({ name, type, value })),
  );
}

/** Joins the neighbouring spans in which the selectors match the same keys. */
function findKeySpans(past: Past, selectors: KeySelectors, range: TimeSpan): KeySpan[] {
  const spans: KeySpan[] = [];
  for (const { startMs, endMs, target } of findLabelSpans(past, range)) {
    const keys = toKeySelectors(selectors, target);
    const joined = isDeepStrictEqual(spans.at(-1)?.keys, keys) ? spans.pop() : undefined;
    spans.push({ startMs: joined?.startMs ?? startMs, endMs, keys });
  }
  return spans;
}

function checkComplete({ gaps }: QueryContext): void {
  const gap = gaps.find((one) => !PERMANENT_CAUSES.includes(causeOfGap(one)));
  if (gap === undefined) return;
  const detail =
    `cannot list all series to delete: ${gap.why}; ` +
    'nothing was deleted, retry when ringwatch health passes';
  throw new Fault('unavailable', detail, { reason: 'deletion_incomplete', retryAfterMs: 5_000 });
}

function invalid(detail: string): Fault {
  return new Fault('invalid_argument', detail, { reason: 'query_invalid' });
}
