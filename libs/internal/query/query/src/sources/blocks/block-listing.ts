/** Lists series from the index of the blocks. A series exists from its first to its last row in a block. */
import {
  REPORTS_KEY,
  type BlockScan,
  type FoundSeries,
  type ReadableBlock,
  type Resolution,
  type Segment,
} from '@ringwatch/history-blocks';
import { HOUR_MS } from '@ringwatch/samples';
import { isListingFull } from '../listings.ts';
import type { ListedSeries, Listing, ListRequest, SourceRead } from '../source.ts';
import type { PartitionBlocks } from './partition-blocks.ts';
import { searchAhead } from './search-ahead.ts';

/** The work that building one label set counts as. */
const LABELS_WORK = 100;

export async function listBlocks(
  read: SourceRead<ListRequest>,
  partitions: readonly PartitionBlocks[],
  listing: Listing,
): Promise<void> {
  const rolled = partitions.filter(({ rolledHosts }) => rolledHosts.length > 0);
  await listScans(read, partitions, 'raw', listing);
  await listScans(read, rolled, 'hourly', listing);
}

async function listScans(
  { context, request }: SourceRead<ListRequest>,
  partitions: readonly PartitionBlocks[],
  resolution: Resolution,
  listing: Listing,
): Promise<void> {
  if (isListingFull(listing)) return;
  // Postings have the labels of the keys, which a clash with a host's label renames.
  const usesPostings =
    listing.of === 'values' && request.matchers.length === 0 && !listing.name.startsWith('exported_');
  const turns = searchAhead(partitions, {
    open: (partition) => (resolution === 'raw' ? partition.openScan() : partition.openHourlyScan()),
    find: async (partition, scan, onSeries) => {
      if (!usesPostings) return { found: await partition.find(scan, new Set(), onSeries) };
      const remote = scan.blocks.filter((block) => scan.reader.isRemote(block));
      await Promise.allSettled(remote.map((block) => scan.reader.postings(block, listing.name)));
      return { found: [] };
    },
    readsRows: false,
  });
  for (const { partition, scan, find } of turns) {
    if (isListingFull(listing)) return;
    const { found } = await find();
    for (const series of found) {
      if (isListingFull(listing)) return;
      listing.add(toListed(partition, series));
      const pause = context.checkpoint(LABELS_WORK);
      if (pause !== undefined) await pause;
    }
    if (usesPostings)
      for (const block of scan.blocks)
        await scan.attempt(block, () => addNewValues(partition, scan, block, listing));
  }
}

function toListed(partition: PartitionBlocks, { id, segments }: FoundSeries): ListedSeries {
  const startMs = Math.min(...segments.map(({ segment }) => segment.clock.firstMs));
  const endMs = Math.max(...segments.map(({ block, segment }) => lastMsOf(block, segment)));
  const lifetime = { startMs, endMs };
  return { hostId: id.hostId, origin: id.origin, labels: partition.labelsOf(id), lifetime };
}

/** The index has the first time of each rollup, and not the last. */
function lastMsOf({ resolution }: ReadableBlock, { clock }: Segment): number {
  return clock.lastMs + (resolution === 'hourly' ? HOUR_MS : 0);
}

/** Reads only the index pages that have a value which the listing lacks. */
async function addNewValues(
  partition: PartitionBlocks,
  scan: BlockScan,
  block: ReadableBlock,
  listing: Listing & { readonly of: 'values' },
): Promise<void> {
  const hosts = { imported: new Set(partition.importing), reported: partition.reporting };
  const visited = new Set<number>();
  for (const [value, pages] of await scan.reader.postings(block, listing.name)) {
    for (const page of pages) {
      if (value === '' || listing.found.has(value)) break;
      if (visited.has(page)) continue;
      visited.add(page);
      for (const segment of await scan.segmentsIn(block, [page])) {
        const { origin, hostId, clock } = segment;
        const lifetime = { startMs: clock.firstMs, endMs: lastMsOf(block, segment) };
        if (hosts[origin].has(hostId) && segment.key !== REPORTS_KEY)
          listing.add({ hostId, origin, labels: partition.labelsOf(segment), lifetime });
      }
    }
  }
}
