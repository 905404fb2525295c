/** Finds the series that a deletion selects, and turns them into the tombstones of each partition. */
import { hash } from 'node:crypto';
import { PATTERNS_MAX } from '@ringwatch/access';
import type { DeleteSeriesReply, DeleteSeriesRequest } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { causeOfGap } from '@ringwatch/metrics';
import { toKeySelectors, type DeletedSeries, type KeySelectors } from '@ringwatch/partition';
import { formatLabels, METRIC_NAME, parseSelector } from '@ringwatch/promql';
import { PART_LABEL, refusePartMatchers } from '@ringwatch/samples';
import { targetLabels } from '../../model/host-labels.ts';
import { UP } from '../../model/up.ts';
import { listDerived, listStored } from '../../select/select.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import type { ListedSeries, Listing, ListRequest } from '../../sources/source.ts';

export interface DeletionPlan {
  readonly summary: DeleteSeriesReply;
  /** Unix milliseconds, both inclusive. */
  readonly startMs: number;
  readonly endMs: number;
  readonly partitions: ReadonlyMap<number, readonly DeletedSeries[]>;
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
  const reporting = await readKeySelectors(context, [...found.reporting.keys()], selectors);
  checkComplete(context);
  const partitions = new Map<number, Map<string, DeletedSeries & { hostIds: string[] }>>();
  const add = (hostId: string, series: Omit<DeletedSeries, 'hostIds'>): void => {
    const partition = context.partitionOf(hostId);
    const groups = partitions.get(partition) ?? new Map<string, DeletedSeries & { hostIds: string[] }>();
    const id = series.origin === 'imported' ? '' : JSON.stringify(series);
    const group = groups.get(id) ?? { ...series, hostIds: [] };
    group.hostIds.push(hostId);
    partitions.set(partition, groups.set(id, group));
  };
  for (const hostId of found.importing) add(hostId, { origin: 'imported', selectors });
  const hosts = new Set(found.importing);
  let wholeReportHosts = 0;
  for (const [hostId, own] of reporting) {
    // `up` is computed from the times of the reports, so it goes only with whole reports.
    if (own !== 'all' && (own.length === 0 || found.reporting.get(hostId) === 'up')) continue;
    add(hostId, own === 'all' ? { origin: 'reported' } : { origin: 'reported', selectors: own });
    hosts.add(hostId);
    if (own === 'all') wholeReportHosts++;
  }
  const summary = {
    series: found.stored.size,
    derivedSeries: found.countDerived((hostId) => reporting.get(hostId) !== 'all'),
    hosts: hosts.size,
    wholeReportHosts,
    exampleSeries: found.examples.toSorted(),
    exampleHosts: [...hosts].sort().slice(0, EXAMPLES_MAX.hosts),
  };
  const planned = Array.from(partitions, ([partition, groups]) => [partition, [...groups.values()]] as const);
  return { summary, startMs, endMs, partitions: new Map(planned) };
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

/** The series of reports carry the current labels of their host. */
async function readKeySelectors(
  context: QueryContext,
  hostIds: readonly string[],
  selectors: KeySelectors,
): Promise<Map<string, KeySelectors | 'all'>> {
  const byHost = new Map<string, KeySelectors | 'all'>();
  if (hostIds.length === 0) return byHost;
  const scan = { start: 0, end: Infinity, content: 'latest', hostIds, matchers: [] } as const;
  for await (const { hosts } of context.read('scan', scan, hostIds)) {
    for (const { hostId, labels } of hosts)
      byHost.set(hostId, toKeySelectors(selectors, targetLabels(hostId, labels)));
    await context.checkpoint(hosts.length * selectors.length);
  }
  return byHost;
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
