/**
 * A minute block has the rollups of one raw block's frequent reports, by minute. It belongs to that block: it
 * shares its name, its retention and its tombstones, and is deleted with it. It is never copied.
 */
import type { Bucket } from '../bucket/bucket.ts';
import type { BlockInfo } from './block-index.ts';

/** A rollup has samples of one interval (t - MINUTE_MS, t], as a range of PromQL has. */
export const MINUTE_MS = 60_000;

/** `bytes` is 0 if the raw block has no frequent reports. */
export type MinuteObject = Pick<BlockInfo, 'name' | 'bytes' | 'contentsBytes'>;

export interface WithMinutes {
  /** Read it with {@link minutesOf}, because a copy of the block has the entry of the original. */
  readonly minutes?: MinuteObject | undefined;
}

/** Returns undefined unless the name is that of a raw block. */
export function minuteNameOf(name: string): string | undefined {
  return name.includes('/raw_') ? name.replace('/raw_', '/minute_') : undefined;
}

/** Returns the name of the block that an object is or belongs to. */
export function ownerNameOf(name: string): string {
  return name.endsWith('.block') ? name.replace('/minute_', '/raw_') : name;
}

/** Returns undefined until the minute block has been built. */
export function minutesOf({
  name,
  minutes,
}: WithMinutes & Pick<BlockInfo, 'name'>): MinuteObject | undefined {
  return minutes !== undefined && minutes.name === minuteNameOf(name) ? minutes : undefined;
}

/** Describes the minute block of a raw block, if it has one with any series. */
export function minuteBlockOf<B extends BlockInfo & WithMinutes>(block: B): B | undefined {
  const minutes = minutesOf(block);
  return minutes === undefined || minutes.bytes === 0
    ? undefined
    : { ...block, ...minutes, resolution: 'minute' };
}

export function totalMinuteBytes(blocks: readonly (BlockInfo & WithMinutes)[]): number {
  return blocks.reduce((sum, block) => sum + (minutesOf(block)?.bytes ?? 0), 0);
}

/** Deletes an object, and first its minute block. */
export async function deleteBlock(bucket: Bucket, name: string): Promise<void> {
  const minuteName = minuteNameOf(name);
  if (minuteName !== undefined) await bucket.delete(minuteName);
  await bucket.delete(name);
}
