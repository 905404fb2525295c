/** Splits a request among the sources: each source receives the slices that the earlier sources have left. */
import { HostScope } from '@ringwatch/access';
import { PART_LABEL, refusePartMatchers } from '@ringwatch/samples';
import type { Past, PastRequest } from '../model/past.ts';
import { intersectionOf, possibleHostsOf } from '../model/selector-hosts.ts';
import { isEmptyBatch, SEVERAL_HOSTS, type Batch, type SeriesOrigin } from '../sources/batch.ts';
import { isListingFull } from '../sources/listings.ts';
import type { QueryContext } from '../sources/query-context.ts';
import type {
  BatchStream,
  Claim,
  Feedback,
  ListedSeries,
  Listing,
  ListRequest,
  Selector,
  SeriesRequest,
  Slice,
  Source,
  SourceRead,
} from '../sources/source.ts';
import { mergeStreams } from './merge.ts';

export class Planner<R extends Selector> {
  readonly #whole: Slice;
  readonly #hosts: ReadonlySet<string> | undefined;
  readonly #excepted: ReadonlySet<string> | undefined;
  readonly #scope: HostScope | undefined;

  constructor(
    private readonly context: QueryContext,
    private readonly request: R,
    private readonly feedback: Feedback = {},
  ) {
    const { startMs, endMs, matchers, origin, scope } = request;
    refusePartMatchers(matchers);
    const possible = possibleHostsOf(matchers);
    const hostIds = intersectionOf(origin === 'reported' ? possible.reported : possible.all, request.hostIds);
    this.#whole = { startMs, endMs, hostIds };
    this.#hosts = hostIds && new Set(hostIds);
    this.#excepted = request.exceptReportsOf && new Set(request.exceptReportsOf);
    this.#scope = scope && new HostScope(scope);
  }

  admits(hostId: string, origin: SeriesOrigin): boolean {
    if (origin === 'reported' && this.#excepted?.has(hostId) === true) return false;
    const isRequested = this.#hosts?.has(hostId) ?? true;
    const isPermitted = this.#scope?.has(hostId) ?? true;
    return isRequested && isPermitted && origin === (this.request.origin ?? origin);
  }

  /** Returns the streams of all sources, and the slices that none of them covers. */
  async claim(this: Planner<SeriesRequest>, sources: readonly Source[]): Promise<Claim> {
    const streams: BatchStream[] = [];
    let slices = this.#initialSlices();
    for (const source of sources) {
      if (slices.length === 0) break;
      const claim = await source.select(this.#readOf(source, slices));
      streams.push(...claim.streams);
      slices = claim.remaining;
    }
    return { streams, remaining: slices };
  }

  /** Yields the merged batches of the sources, without empty batches and those that are not admitted. */
  async *select(this: Planner<SeriesRequest>, sources: readonly Source[]): BatchStream {
    const { streams } = await this.claim(sources);
    if (streams.length === 0) return;
    // Summaries have only the hosts of a cohort, whose choice has applied the scope.
    const isKept = (batch: Batch): boolean =>
      batch.host === SEVERAL_HOSTS || (!isEmptyBatch(batch) && this.admits(batch.host.hostId, batch.origin));
    for await (const batches of mergeStreams(this.context, streams))
      yield batches.every(isKept) ? batches : batches.filter(isKept);
  }

  /** @returns the slices that no source has listed. */
  async list(
    this: Planner<ListRequest>,
    sources: readonly Source[],
    listing: Listing,
  ): Promise<readonly Slice[]> {
    const { withParts = false } = this.request;
    const add = (series: ListedSeries): void => {
      if (!withParts && series.origin === 'imported' && PART_LABEL in series.labels) return;
      if (this.admits(series.hostId, series.origin)) listing.add(series);
    };
    let slices = this.#initialSlices();
    for (const source of sources) {
      if (slices.length === 0 || isListingFull(listing)) break;
      slices = (await source.list?.(this.#readOf(source, slices), { ...listing, add })) ?? slices;
    }
    return slices;
  }

  async findPasts(this: Planner<Selector & PastRequest>, next = this.#whole): Promise<Past[]> {
    const found: Past[] = [];
    let slices = this.#initialSlices();
    for (const source of this.context.sources.stored)
      if (source.pasts !== undefined && slices.length > 0)
        slices = await source.pasts(this.#readOf(source, slices), found, next);
    return found;
  }

  #initialSlices(): readonly Slice[] {
    return this.#hosts?.size === 0 ? [] : [this.#whole];
  }

  #readOf(source: Source, slices: readonly Slice[]): SourceRead<R> {
    const { context, request, feedback } = this;
    const { stored } = context.sources;
    return {
      context,
      request,
      slices,
      feedback,
      admits: (hostId, origin) => this.admits(hostId, origin),
      selectWrapped: (inner, own = feedback) =>
        new Planner(context, inner, own).select(stored.slice(stored.indexOf(source) + 1)),
      listWrapped: async (inner, listing) => {
        await new Planner(context, inner).list(stored.slice(stored.indexOf(source) + 1), listing);
      },
      readPasts: (needs, { startMs, endMs } = request) => {
        const { matchers, scope, hostIds } = request;
        const reported = { startMs, endMs, matchers, scope, hostIds, origin: 'reported', needs } as const;
        return new Planner(context, reported).findPasts(this.#whole);
      },
      listStored: async (inner, listing) => {
        await new Planner(context, inner).list(stored, listing);
      },
    };
  }
}
