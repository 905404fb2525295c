/** Lists series from the index of the blocks. A series exists from its first to its last row in a block. */
import {
  REPORTS_KEY,
  type BlockScan,
  type FoundSeries,
  type ReadableBlock,
  type Segment,
} from '@ringwatch/history-blocks';
import { HOUR_MS } from '@ringwatch/samples/internal';
import { upReachMs } from '../../model/up.ts';
import { isListingFull } from '../listings.ts';
import type { ListedSeries, Listing, ListRequest, SourceRead } from '../source.ts';
import type { PartitionBlocks } from './partition-blocks.ts';

/** The work that building one label set counts as. */
const LABELS_WORK = 100;

export async function listBlocks(
  read: SourceRead<ListRequest>,
  partition: PartitionBlocks,
  listing: Listing,
): Promise<void> {
  const { request } = read;
  if (isListingFull(listing)) return;
  const timed = new Set(await partition.hostsWithUp());
  for (const { hostId, newest, intervalMs } of partition.reporting.values()) {
    // The computed `up` outlives the reports.
    const isUp = newest * 1_000 <= request.endMs && newest * 1_000 + upReachMs(intervalMs) > request.startMs;
    const id = { origin: 'reported', hostId, key: REPORTS_KEY } as const;
    if (isUp && timed.has(hostId)) listing.add({ ...id, labels: partition.labelsOf(id), lifetime: request });
  }
  await listScan(read, partition, partition.openScan(), timed, listing);
  if (partition.rolledHosts.length > 0)
    await listScan(read, partition, partition.openHourlyScan(), timed, listing);
}

/** @param timed the hosts whose `up` the selector matches. */
async function listScan(
  { context, request }: SourceRead<ListRequest>,
  partition: PartitionBlocks,
  scan: BlockScan,
  timed: ReadonlySet<string>,
  listing: Listing,
): Promise<void> {
  // Postings have the labels of the keys, which a clash with a host's label renames.
  const usesPostings =
    listing.of === 'values' && request.matchers.length === 0 && !listing.name.startsWith('exported_');
  const found = usesPostings
    ? await scan.find({ hostIds: { reported: [...timed] }, names: [REPORTS_KEY] })
    : await partition.find(scan, timed);
  for (const series of found) {
    if (isListingFull(listing)) return;
    listing.add(toListed(partition, series, request));
    const pause = context.checkpoint(LABELS_WORK);
    if (pause !== undefined) await pause;
  }
  if (usesPostings)
    for (const block of scan.blocks)
      await scan.attempt(block, () => addNewValues(partition, scan, block, listing));
}

function toListed(
  partition: PartitionBlocks,
  { id, segments }: FoundSeries,
  request: ListRequest,
): ListedSeries {
  const startMs = Math.min(...segments.map(({ segment }) => segment.clock.firstMs));
  const endMs = Math.max(...segments.map(({ block, segment }) => lastMsOf(block, segment)));
  const lifetime = id.key === REPORTS_KEY ? request : { startMs, endMs };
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
        if (hosts[origin].has(hostId))
          listing.add({ hostId, origin, labels: partition.labelsOf(segment), lifetime });
      }
    }
  }
}
