/**
 * The history blocks of this broker's replicas, which the query thread opens itself. Later sources read
 * the unsealed time, and skip these blocks. One instance serves all queries of a thread.
 */
import {
  BlockReader,
  BucketSet,
  settledUntilMs,
  WaitBudget,
  type LiveBlock,
} from '@ringwatch/history-blocks';
import { Fault } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import type { BlocksRequest, SealedView } from '../../port/blocks-batch.ts';
import { toScanSources } from '../../port/scan-batch.ts';
import type { SourceContext } from '../source-context.ts';
import { RegexMatchers } from '../regex-matchers.ts';
import {
  rangeOfSlice,
  type BatchStream,
  type Claim,
  type Listing,
  type ListRequest,
  type SeriesRequest,
  type Slice,
  type Source,
  type SourceRead,
} from '../source.ts';
import { readBatches } from './block-batches.ts';
import { listBlocks } from './block-listing.ts';
import { readRollups, reportExpired } from './block-rollups.ts';
import { PartitionBlocks } from './partition-blocks.ts';

const CACHE_BYTES = 64 * 1024 * 1024;
/** A query waits for remote buckets for this share of its timeout, and then reports gaps. */
const WAIT_SHARE = 0.5;

interface KnownCatalogue {
  readonly generation: number;
  readonly blocks: readonly LiveBlock[];
}

interface BlockPlan {
  readonly partitions: readonly PartitionBlocks[];
  readonly remaining: readonly Slice[];
}

export class BlockSource implements Source {
  readonly #buckets = new BucketSet();
  readonly #reader = new BlockReader(this.#buckets, CACHE_BYTES);
  /** By the signal of a query, which all its selectors share. */
  readonly #queryReaders = new WeakMap<AbortSignal, BlockReader>();
  /** By partition. */
  readonly #catalogues: (KnownCatalogue | undefined)[] = [];

  async select(read: SourceRead<SeriesRequest>): Promise<Claim> {
    const streams: BatchStream[] = [];
    const remaining: Slice[] = [];
    const use = read.request.rollups?.use;
    for (const slice of read.slices) {
      const { partitions, remaining: rest } = await this.#plan(read, slice);
      remaining.push(...rest);
      if (partitions.length === 0) continue;
      streams.push(readBatches(read, partitions));
      const rolled = partitions.filter(({ rolledHosts }) => rolledHosts.length > 0);
      if (use !== undefined && rolled.length > 0) streams.push(readRollups(rolled, use));
      await reportExpired(partitions);
    }
    return { streams, remaining };
  }

  async list(read: SourceRead<ListRequest>, listing: Listing): Promise<readonly Slice[]> {
    if (read.request.isActiveOnly === true) return read.slices;
    const remaining: Slice[] = [];
    for (const slice of read.slices) {
      const { partitions, remaining: rest } = await this.#plan(read, slice);
      remaining.push(...rest);
      await listBlocks(read, partitions, listing);
    }
    return remaining;
  }

  #readerOf({ signal, limits }: SourceContext): BlockReader {
    const known = this.#queryReaders.get(signal);
    if (known !== undefined) return known;
    const waits = new WaitBudget(limits.timeoutMs * WAIT_SHARE, systemClock, signal);
    const reader = new BlockReader(this.#buckets, this.#reader, waits);
    this.#queryReaders.set(signal, reader);
    return reader;
  }

  async #plan({ context, request, feedback }: SourceRead<SeriesRequest>, slice: Slice): Promise<BlockPlan> {
    const unclaimed = { partitions: [], remaining: [slice] };
    if (slice.skipsBlocks !== undefined || slice.startMs >= settledUntilMs(context.nowMs())) return unclaimed;
    const range = rangeOfSlice(request, slice);
    const regexes = new RegexMatchers(context, request.matchers);
    const known = [...this.#catalogues];
    const view = await readView(context, slice, {
      start: range.start,
      scope: request.scope,
      hostIds: slice.hostIds,
      matchers: regexes.plain,
      sources: toScanSources(request.origin),
      generations: known.map((catalogue) => catalogue?.generation ?? -1),
    });
    if (view === undefined) return unclaimed;
    this.#buckets.update(view.buckets);
    const shared = PartitionBlocks.prepare({
      context,
      request,
      feedback,
      range,
      regexes,
      reader: Object.keys(view.buckets.folders).length === 0 ? this.#reader : this.#readerOf(context),
      nowMs: view.nowMs,
      sealedUntil: view.sealedUntil,
      evictedUntil: view.evictedUntil,
    });
    const partitions = view.partitions.map((sealed) => {
      const blocks = sealed.blocks ?? (known[sealed.partition] as KnownCatalogue).blocks;
      this.#setCatalogue(sealed.partition, { generation: view.mark.generation, blocks });
      return new PartitionBlocks(shared, sealed, blocks);
    });
    return { partitions, remaining: remainingSlices(context, slice, view) };
  }

  #setCatalogue(partition: number, catalogue: KnownCatalogue): void {
    const previous = this.#catalogues[partition]?.blocks ?? [];
    this.#catalogues[partition] = catalogue;
    if (previous === catalogue.blocks) return;
    const listed = new Set(catalogue.blocks.map(({ name }) => name));
    for (const { name } of previous) if (!listed.has(name)) this.#reader.forget(name);
  }
}

async function readView(
  context: SourceContext,
  slice: Slice,
  request: BlocksRequest,
): Promise<SealedView | undefined> {
  try {
    for await (const { view } of context.probe('blocks', request, slice.hostIds, slice.partitions))
      return view;
  } catch (error) {
    // A scan finds the partition at its new broker.
    if (!(error instanceof Fault) || error.reason !== 'partition_not_hosted') throw error;
  }
  return undefined;
}

function remainingSlices(context: SourceContext, slice: Slice, view: SealedView): Slice[] {
  const all = slice.partitions ?? context.partitionsOf(slice.hostIds);
  const uncovered = all.filter((partition) => !view.covered.includes(partition));
  const partitions = view.partitions.map(({ partition }) => partition);
  const startMs = Math.max(slice.startMs, Math.floor(view.sealedUntil * 1_000));
  const remaining: Slice[] = [];
  if (uncovered.length > 0) remaining.push({ ...slice, partitions: uncovered });
  if (partitions.length > 0 && startMs <= slice.endMs)
    remaining.push({ ...slice, startMs, partitions, skipsBlocks: view.mark });
  return remaining;
}
