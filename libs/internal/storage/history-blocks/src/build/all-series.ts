/** Reads all series of some blocks in the order in which a block is written. It holds a few pages of each. */
import type { Segment } from '../format/block-index.ts';
import {
  ALL_TIME,
  compareByName,
  type BlockSeries,
  type RangeSeconds,
  type SeriesId,
} from '../format/series.ts';
import type { BlockReader } from '../read/block-reader.ts';
import { BlockScan, type FoundSeries } from '../read/block-scan.ts';
import type { ReadableBlock } from '../read/tombstone.ts';

const PAGES_PER_STEP = 4;

interface PageCursor {
  readonly block: ReadableBlock;
  /** The numbers of the unread pages. */
  readonly unread: number[];
  readonly segments: Segment[];
}

/** Includes the expired rows. @throws {Fault} if any part is unreadable. */
export async function* readAllSeries(
  reader: BlockReader,
  blocks: readonly ReadableBlock[],
  range: RangeSeconds = ALL_TIME,
  accepts: (id: SeriesId) => boolean = () => true,
): AsyncGenerator<BlockSeries> {
  const scan = new BlockScan(reader, blocks, range);
  const cursors: PageCursor[] = [];
  for (const block of blocks)
    cursors.push({ block, unread: [...(await reader.contents(block)).pages.keys()], segments: [] });
  for (;;) {
    for (const cursor of cursors) await refill(scan, cursor);
    const found = takeCompleteSeries(cursors);
    if (found.length === 0) return;
    for await (const batch of scan.read(found.filter(({ id }) => accepts(id)))) yield* batch;
  }
}

/** Reads pages until the cursor has all segments of its first series. */
async function refill(scan: BlockScan, { block, unread, segments }: PageCursor): Promise<void> {
  const hasTwoSeries = (): boolean =>
    segments.length > 1 && compareByName(segments[0] as Segment, segments.at(-1) as Segment) < 0;
  while (unread.length > 0 && !hasTwoSeries())
    segments.push(...(await scan.segmentsIn(block, unread.splice(0, PAGES_PER_STEP))));
}

function takeCompleteSeries(cursors: readonly PageCursor[]): FoundSeries[] {
  // The last series of a cursor may continue on its next page.
  const open = cursors.flatMap(({ unread, segments }) => (unread.length === 0 ? [] : segments.slice(-1)));
  const [bound] = open.sort(compareByName);
  const taken = cursors.flatMap(({ block, segments }) => {
    const end = bound && segments.findIndex((segment) => compareByName(segment, bound) >= 0);
    return segments
      .splice(0, end === undefined || end < 0 ? Infinity : end)
      .map((segment) => ({ block, segment }));
  });
  const found: FoundSeries[] = [];
  for (const located of taken.sort((a, b) => compareByName(a.segment, b.segment))) {
    const last = found.at(-1);
    if (last !== undefined && compareByName(last.id, located.segment) === 0) last.segments.push(located);
    else found.push({ id: located.segment, segments: [located] });
  }
  return found;
}
