/** Chooses the next raw history that a full store gives up. */
import { HOUR_MS, hourStartMs } from '@ringwatch/samples';
import type { LiveBlock } from './catalogue.ts';

export interface Eviction {
  readonly block: LiveBlock;
  /** The rows before this time go. It is the block's end, or a full hour within the block. */
  readonly untilMs: number;
}

/**
 * The block that ends first goes whole, unless an earlier hour frees enough. That happens when the blocks
 * were written under a higher size limit.
 * @param blocks the raw blocks of all partitions, because a store reports one gap for all of them.
 */
export function planEviction(blocks: readonly LiveBlock[], wantedBytes: number): Eviction | undefined {
  const [oldest] = blocks.toSorted((a, b) => a.endMs - b.endMs);
  if (oldest === undefined) return undefined;
  const readable = blocks.filter(({ startMs, corruption }) => startMs < oldest.endMs && !corruption);
  const [block = oldest] = readable.toSorted((a, b) => a.startMs - b.startMs);
  for (let untilMs = hourStartMs(block.startMs) + HOUR_MS; untilMs < oldest.endMs; untilMs += HOUR_MS)
    if (estimateBytesBefore(readable, untilMs) >= wantedBytes) return { block, untilMs };
  return { block: oldest, untilMs: oldest.endMs };
}

/** No block ends before `timeMs`. */
function estimateBytesBefore(blocks: readonly LiveBlock[], timeMs: number): number {
  let sum = 0;
  for (const { startMs, endMs, bytes } of blocks)
    sum += (bytes * Math.max(0, timeMs - startMs)) / (endMs - startMs);
  return sum;
}
