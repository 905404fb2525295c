/**
 * Rewrites the live entries of old segments at the end of the log, so that a rarely written group does not
 * pin whole segments. Normally only small remnants are moved. A nearly full log rewrites every segment with
 * enough dead space, so that groups that together need at most half of the limit are never rejected. The cost
 * of each step is bounded.
 */
import type { Entry } from '@ringwatch/raft';
import type { GroupLog } from './group-log.ts';
import { readRuns } from './run-reader.ts';
import { SECTION_BYTES_MAX } from './wal-section.ts';
import type { WalSegment } from './wal-segment.ts';

/** Maximum bytes rewritten in one step, to within one section. */
export const MOVE_BYTES_MAX = 1024 * 1024;
/** The same limit as a fraction of the segment size. */
const MOVE_SHARE = 1 / 16;
/** A log is nearly full above this fraction of its limit. */
const NEARLY_FULL = 3 / 4;
/** A nearly full log rewrites a segment if at most this fraction of it is live. */
const LIVE_FRACTION_MAX = 7 / 8;

/** One group's entries to rewrite. Each list has consecutive indexes. */
export interface Move {
  readonly group: GroupLog;
  readonly lists: readonly (readonly Entry[])[];
}

/** The indexes [from, to) and the size of their sections. */
interface Range {
  readonly from: number;
  to: number;
  sizeBytes: number;
}

/** Returns the bytes that one step rewrites for this segment size. */
export function moveBytes(segmentBytes: number): number {
  return Math.min(MOVE_BYTES_MAX, segmentBytes * MOVE_SHARE);
}

/**
 * Picks the segment to rewrite next: the oldest whose live bytes fit into one step or, in a nearly full log,
 * the segment with the lowest live fraction, if that frees space. `fullness` is the log's size divided by its
 * limit.
 */
export function movable(
  segments: readonly WalSegment[],
  segmentBytes: number,
  fullness: number,
): WalSegment | undefined {
  const used = segments.filter(({ isFree }) => !isFree);
  const small = used.find(({ liveBytes }) => liveBytes <= moveBytes(segmentBytes));
  if (small !== undefined || fullness <= NEARLY_FULL) return small;
  // The segment may date from a configuration with larger segments.
  const liveFraction = ({ liveBytes, usedBytes }: WalSegment): number =>
    liveBytes / Math.max(usedBytes, segmentBytes);
  const [least] = used.toSorted((a, b) => liveFraction(a) - liveFraction(b));
  return least !== undefined && liveFraction(least) <= LIVE_FRACTION_MAX ? least : undefined;
}

/**
 * Reads about `bytesMax` of the live entries in `segment`.
 * @throws {Fault} `data_loss` if they are corrupt.
 */
export function readMoves(
  segment: WalSegment,
  groups: ReadonlyMap<number, GroupLog>,
  bytesMax: number,
): Move[] {
  const moves: Move[] = [];
  let leftBytes = bytesMax;
  for (const id of segment.groups) {
    const group = groups.get(id);
    if (group === undefined) continue;
    const { ranges, sizeBytes } = rangesIn(segment, group, leftBytes);
    const lists = ranges.map(({ from, to }) => readRange(segment, group, from, to));
    if (lists.length > 0) moves.push({ group, lists });
    leftBytes -= sizeBytes;
  }
  return moves;
}

/**
 * Returns the group's first index ranges in `segment`, up to about `bytesMax`. Each range is rewritten as one
 * section, so a range never splits a run.
 */
function rangesIn(
  segment: WalSegment,
  { runs }: GroupLog,
  bytesMax: number,
): { readonly ranges: readonly Range[]; readonly sizeBytes: number } {
  const ranges: Range[] = [];
  let sizeBytes = 0;
  for (let i = 0; i < runs.length && sizeBytes < bytesMax; i++) {
    if (runs.segmentOf(i) !== segment.number) continue;
    const run = runs.run(i);
    sizeBytes += run.sizeBytes;
    const before = ranges.at(-1);
    if (before?.to === run.first && before.sizeBytes + run.sizeBytes <= SECTION_BYTES_MAX) {
      before.to = run.last + 1;
      before.sizeBytes += run.sizeBytes;
    } else {
      ranges.push({ from: run.first, to: run.last + 1, sizeBytes: run.sizeBytes });
    }
  }
  return { ranges, sizeBytes };
}

function readRange(segment: WalSegment, group: GroupLog, from: number, to: number): Entry[] {
  const entries: Entry[] = [];
  for (let index = from; index < to; index = from + entries.length)
    for (const entry of readRuns(group.runs, () => segment, group.id, index, to, Infinity))
      entries.push(entry);
  return entries;
}
