/**
 * The history blocks of other brokers. Each broker runs its block source, and sends the batches in pages.
 * It keeps no state between pages, so a slow query holds none of its slots. One instance serves one query.
 *
 * 1. The first pages decide the claim. A partition that none of them covers is left to the later sources.
 * 2. A later page must cover all that the first page has claimed. Otherwise the query restarts.
 */
import { settledUntilMs } from '@ringwatch/history-blocks';
import type { SealedPage, SealedRequest } from '../../port/sealed-batch.ts';
import { decodeBatches } from '../batch-codec.ts';
import type { Batch } from '../batch.ts';
import { ClaimLost } from '../claim-lost.ts';
import { decodeListing } from '../listing-codec.ts';
import { isListingFull } from '../listings.ts';
import type { SourceContext } from '../source-context.ts';
import type {
  BatchStream,
  Claim,
  Listing,
  ListRequest,
  SeriesRequest,
  Slice,
  Source,
  SourceRead,
} from '../source.ts';

/** A selector holds one page of each broker. */
const PAGE_BYTES = 2 * 1024 * 1024;
/** The work that a series counts as, besides its samples. */
const SERIES_WORK = 100;

type PageClaim = Pick<SealedPage, 'covered' | 'unsealed'>;

export class PeerBlockSource implements Source {
  constructor(private readonly pageBytes = PAGE_BYTES) {}

  async select(read: SourceRead<SeriesRequest>): Promise<Claim> {
    const slice = findUnclaimed(read);
    if (slice === undefined) return { streams: [], remaining: read.slices };
    const request = this.#createRequest(read, slice);
    const pages = await this.#readPages(read.context, request, partitionsIn(read.context, slice));
    const streams = pages.map((page) => this.#stream(read, request, page));
    return { streams, remaining: remainingSlices(read, slice, pages) };
  }

  async list(read: SourceRead<ListRequest>, listing: Listing): Promise<readonly Slice[]> {
    const { context } = read;
    const slice = findUnclaimed(read);
    if (slice === undefined || read.request.isActiveOnly === true) return read.slices;
    const kind = listing.of === 'values' ? { of: listing.of, name: listing.name } : { of: listing.of };
    const request = { ...this.#createRequest(read, slice), listing: kind };
    const claims: PageClaim[] = [];
    let partitions = partitionsIn(context, slice);
    while (partitions.length > 0 && !isListingFull(listing)) {
      const pages = await this.#readPages(context, request, partitions);
      for (const page of pages) {
        claims.push({ covered: page.covered, unsealed: page.unsealed });
        await addListed(context, page, listing);
      }
      partitions = pages.flatMap(({ deferred = [] }) => deferred);
    }
    return remainingSlices(read, slice, claims);
  }

  #createRequest({ context, request }: SourceRead<SeriesRequest>, { hostIds }: Slice): SealedRequest {
    const { summaries: _summaries, ...selection } = request;
    const explain = context.profile !== undefined;
    return {
      ...selection,
      hostIds,
      explain,
      isRule: context.isRule,
      pageBytes: this.pageBytes,
      allowsStale: true,
    };
  }

  /** Returns a page for each broker that has blocks of the partitions. A scan reports unreachable ones. */
  async #readPages(
    context: SourceContext,
    request: SealedRequest,
    partitions: readonly number[],
  ): Promise<SealedPage[]> {
    const pages: SealedPage[] = [];
    for await (const { page } of context.probe('sealed', request, request.hostIds, partitions))
      if (page !== undefined) pages.push(page);
    return pages;
  }

  async *#stream(read: SourceRead<SeriesRequest>, request: SealedRequest, first: SealedPage): BatchStream {
    const { context } = read;
    yield* deliver(read, first);
    let after = first.next;
    while (after !== undefined) {
      const current = context.partitionOf(after.hostId);
      const partitions = first.covered.filter((partition) => partition >= current);
      const [page] = await this.#readPages(context, { ...request, after }, partitions);
      if (page?.covered.length !== partitions.length || !keepsClaim(page, first))
        throw new ClaimLost(`no broker can continue the read of the blocks of partition ${current}`);
      yield* deliver(read, page);
      after = page.next;
    }
  }
}

/** Returns the slice that has the whole range, and whose blocks no source has read. */
function findUnclaimed({ context, request, slices }: SourceRead<SeriesRequest>): Slice | undefined {
  if (request.startMs >= settledUntilMs(context.nowMs())) return undefined;
  return slices.find(
    ({ skipsBlocks, startMs, endMs }) =>
      skipsBlocks === undefined && startMs === request.startMs && endMs === request.endMs,
  );
}

function partitionsIn(context: SourceContext, slice: Slice): readonly number[] {
  return slice.partitions ?? context.partitionsOf(slice.hostIds);
}

function remainingSlices(
  { context, slices }: SourceRead<SeriesRequest>,
  slice: Slice,
  pages: readonly PageClaim[],
): Slice[] {
  const covered = new Set(pages.flatMap((page) => page.covered));
  const uncovered = partitionsIn(context, slice).filter((partition) => !covered.has(partition));
  const remaining = slices.filter((one) => one !== slice);
  if (uncovered.length > 0) remaining.push({ ...slice, partitions: uncovered });
  for (const { unsealed } of pages) if (unsealed !== undefined) remaining.push({ ...slice, ...unsealed });
  return remaining;
}

/** Another replica may still have windows for the time that the first replica has sealed. */
function keepsClaim({ unsealed }: SealedPage, first: SealedPage): boolean {
  if (unsealed === undefined) return true;
  if (first.unsealed === undefined) return false;
  // A refill moves rows from the blocks into the log, before the start of the planned scan.
  if (unsealed.startMs < first.unsealed.startMs) return false;
  return unsealed.skipsBlocks.owner === first.unsealed.skipsBlocks.owner;
}

function recordPage(context: SourceContext, { batches, gaps, explanation }: SealedPage): void {
  context.checkMemory(batches.length);
  context.addPeerGaps(gaps);
  if (explanation !== undefined) context.profile?.addPeerReads(explanation);
}

async function addListed(context: SourceContext, page: SealedPage, listing: Listing): Promise<void> {
  recordPage(context, page);
  for (const series of decodeListing(page.batches)) {
    if (isListingFull(listing)) return;
    listing.add(series);
    await context.checkpoint(SERIES_WORK);
  }
}

async function* deliver({ context, feedback }: SourceRead<SeriesRequest>, page: SealedPage): BatchStream {
  recordPage(context, page);
  for (const batch of decodeBatches(page.batches, feedback)) {
    const samples = countSamples(batch);
    context.countSamples(samples);
    yield [batch];
    await context.checkpoint(samples + batch.series.length * SERIES_WORK);
  }
}

function countSamples({ series }: Batch): number {
  return series.reduce((sum, { values, rolled }) => sum + values.length + (rolled?.rollups.length ?? 0), 0);
}
