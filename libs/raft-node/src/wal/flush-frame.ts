/** Builds the frame of a flush: the staged changes of all groups, in replay order. */
import type { GroupLog } from './group-log.ts';
import type { SegmentChain } from './segment-chain.ts';
import type { FrameWriter } from './wal-frame.ts';
import type { Move } from './wal-moves.ts';
import { writeDropped, writeRemoved, writeSegments } from './wal-section.ts';
import type { WalSegment } from './wal-segment.ts';

/** The input of a frame. */
export interface Staged {
  readonly chain: SegmentChain;
  /** `groups` is all groups, and `dirty` is the groups with staged changes. */
  readonly groups: Iterable<GroupLog>;
  readonly dirty: Iterable<GroupLog>;
  readonly removed: readonly GroupLog[];
  readonly moves: readonly Move[];
}

/** A built frame, and the effects that apply once it is durable. */
export interface FlushFrame {
  readonly segment: WalSegment;
  /** Valid until the writer begins the next frame. */
  readonly bytes: Buffer;
  /** The groups that have entries or state in the frame. */
  readonly groups: ReadonlySet<GroupLog>;
  /** The segments that the frame declares as dropped. */
  readonly dropped: readonly WalSegment[];
  readonly movedBytes: number;
}

/** Builds frame `number` for `segment`. The first frame of a segment includes the state of every group. */
export function buildFlushFrame(
  frame: FrameWriter,
  segment: WalSegment,
  number: number,
  { chain, groups: all, dirty, removed, moves }: Staged,
): FlushFrame {
  const isFirst = segment.isEmpty;
  const dropped = chain.free;
  const changed = isFirst ? [...all].filter(({ exists }) => exists) : [...dirty];
  const groups = new Set(changed);
  for (const { group } of moves) groups.add(group);
  frame.begin(segment.salt);
  if (isFirst) writeSegments(frame, chain.usesExcept(segment, dropped));
  else if (dropped.length > 0) writeDropped(frame, dropped);
  for (const { id } of removed) writeRemoved(frame, id);
  for (const group of groups) group.beginFrame();
  for (const group of changed) group.writeState(frame, isFirst);
  const movedFrom = frame.at;
  for (const { group, lists } of moves) for (const list of lists) group.writeMoved(frame, list);
  const movedBytes = frame.at - movedFrom;
  for (const group of changed) group.writeStaged(frame);
  return { segment, bytes: frame.finish(number, segment.usedBytes), groups, dropped, movedBytes };
}
