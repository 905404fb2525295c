/** Chooses the next blocks of a partition to merge or to roll up. */
import { DAY_MS, dayStartMs, HOUR_MS, hourStartMs } from '@ringwatch/samples';
import type { BlockInfo } from '../format/block-index.ts';
import { minutesOf } from '../format/minute-blocks.ts';
import type { LiveBlock } from './catalogue.ts';

/** Blocks merge into these aligned spans, once a span is over. The widest span is tried first. */
const SPANS_MS = { raw: [DAY_MS, 6 * HOUR_MS, HOUR_MS], hourly: [10 * DAY_MS, DAY_MS] } as const;
/** These limits bound the memory of a merge. */
const MERGE_MAX = { inputs: 32, series: 2_000_000, rows: 4_000_000 };
/** A block is not rewritten for data of less than this part of its size, unless it is small. */
const ADDED_PART_MIN = 1 / 8;
const SMALL_BLOCK_BYTES = 4 * 1024 * 1024;
/** A span that is not over merges when it has this many blocks. */
const OPEN_SPAN_BLOCKS = 32;
/** Rollups exist at least this long before their first raw row expires. */
const ROLLUP_LEAD_MS = 2 * HOUR_MS;

export interface CompactionState {
  readonly nowMs: number;
  /** Only late data is expected before this time. */
  readonly sealedUntilMs: number;
  readonly blockBytesMax: number;
}

export function expiresAtMs({ endMs, lifetimeSeconds }: BlockInfo): number {
  return endMs + lifetimeSeconds * 1_000;
}

/** A raw block waits for its rollups, unless it cannot get any. */
export function isRemovable({ resolution, isRolledUp, corruption }: LiveBlock): boolean {
  return resolution === 'hourly' || isRolledUp || corruption !== undefined;
}

export function totalBytes(blocks: readonly BlockInfo[]): number {
  return blocks.reduce((sum, { bytes }) => sum + bytes, 0);
}

/** @returns the inputs, which have one resolution and one retention, or undefined if nothing is due. */
export function planMerge(blocks: readonly LiveBlock[], state: CompactionState): LiveBlock[] | undefined {
  for (const resolution of ['raw', 'hourly'] as const) {
    const intact = blocks.filter(
      (block) => block.resolution === resolution && block.corruption === undefined,
    );
    for (const spanMs of SPANS_MS[resolution]) {
      const groups = new Map<string, LiveBlock[]>();
      for (const block of intact) {
        // A block expires as a whole, so it spans only a small part of its retention.
        if (spanMs > HOUR_MS && spanMs > (block.lifetimeSeconds * 1_000) / 4) continue;
        const key = `${Math.floor(block.startMs / spanMs)} ${block.lifetimeSeconds}`;
        groups.getOrInsert(key, []).push(block);
      }
      for (const group of groups.values()) {
        const endMs = (Math.floor((group[0] as LiveBlock).startMs / spanMs) + 1) * spanMs;
        const isDue = endMs <= state.sealedUntilMs || group.length >= OPEN_SPAN_BLOCKS;
        const bytesMax = resolution === 'raw' ? state.blockBytesMax : Infinity;
        const inputs = isDue ? chooseInputs(group, bytesMax) : undefined;
        if (inputs !== undefined) return inputs;
      }
    }
  }
  return undefined;
}

/** Returns the first run of neighbours in time that fits the limits and is worth merging. */
function chooseInputs(group: readonly LiveBlock[], bytesMax: number): LiveBlock[] | undefined {
  const sorted = group.toSorted((a, b) => a.startMs - b.startMs || a.bytes - b.bytes);
  for (let from = 0; from + 1 < sorted.length; from++) {
    const run = sorted.slice(from, from + MERGE_MAX.inputs);
    const sumOf = (field: 'series' | 'rowsMax'): number => run.reduce((sum, block) => sum + block[field], 0);
    const isTooLarge = (): boolean =>
      totalBytes(run) > bytesMax || sumOf('series') > MERGE_MAX.series || sumOf('rowsMax') > MERGE_MAX.rows;
    // On a full disk the limit is negative, so that even an empty run exceeds it.
    while (run.length > 1 && isTooLarge()) run.pop();
    run.sort((a, b) => a.bytes - b.bytes);
    while (run.length > 1 && !isWorthwhile(run.slice(-1), run.slice(0, -1))) run.pop();
    if (run.length > 1) return run;
  }
  return undefined;
}

function isWorthwhile(reread: readonly LiveBlock[], added: readonly LiveBlock[]): boolean {
  return totalBytes(reread) <= Math.max(SMALL_BLOCK_BYTES, totalBytes(added) / ADDED_PART_MIN);
}

/**
 * A day is rolled up when it is over. A little late data waits until its hours are about to expire.
 * @param expiredUntilMs rows before this time count as expired, whatever the lifetime of their block.
 */
export function planRollUp(
  blocks: readonly LiveBlock[],
  state: CompactionState,
  expiredUntilMs = 0,
): LiveBlock[] | undefined {
  const isExpiring = ({ startMs, lifetimeSeconds }: LiveBlock): boolean =>
    startMs < expiredUntilMs || startMs + lifetimeSeconds * 1_000 - ROLLUP_LEAD_MS <= state.nowMs;
  for (const block of blocks.filter((one) => !isRemovable(one))) {
    const inputs = blocksSharingHours(blocks, block);
    // Another part of an hour may have a shorter lifetime.
    const isUrgent = inputs.some(isExpiring);
    if (!isUrgent && dayStartMs(block.startMs) + DAY_MS > state.sealedUntilMs) continue;
    if (
      isUrgent ||
      isWorthwhile(
        inputs,
        inputs.filter(({ isRolledUp }) => !isRolledUp),
      )
    )
      return inputs;
  }
  return undefined;
}

/** Returns the raw blocks that lack a minute block, newest first. One with a deletion is rewritten soon. */
export function planMinutes(blocks: readonly LiveBlock[]): LiveBlock[] {
  const intact = blocks.filter(
    ({ corruption, tombstones }) => corruption === undefined && tombstones.length === 0,
  );
  const lacking = intact.filter((block) => block.resolution === 'raw' && minutesOf(block) === undefined);
  return lacking.sort((a, b) => b.endMs - a.endMs);
}

/** Returns the raw blocks that must be rolled up together with `first`, so that each hour is complete. */
export function blocksSharingHours(blocks: readonly LiveBlock[], first: LiveBlock): LiveBlock[] {
  const dayMs = dayStartMs(first.startMs);
  const candidates = blocks.filter(
    (block) =>
      block.resolution === 'raw' && block.corruption === undefined && dayStartMs(block.startMs) === dayMs,
  );
  const sharing = new Set([first]);
  for (const known of sharing)
    for (const block of candidates)
      if (hourStartMs(block.startMs) < known.endMs && hourStartMs(known.startMs) < block.endMs)
        sharing.add(block);
  return [...sharing];
}
