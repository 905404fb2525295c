/**
 * A query decodes one partition at a time. Partitions with remote blocks are searched and fetched together
 * beforehand, so that their round trips overlap.
 */
import type { BlockScan, FoundSeries, PrefetchBudget } from '@ringwatch/history-blocks';
import { Fault } from '@ringwatch/kernel';
import type { PartitionBlocks } from './partition-blocks.ts';

/** The limits of one group of partitions. Beyond them, the work waits for its partition's turn. */
const GROUP_MAX = { blocks: 512, segments: 200_000, bytes: 24 * 1024 * 1024 };

export interface SearchResult {
  readonly found: readonly FoundSeries[];
}

export interface Search<T extends SearchResult> {
  readonly open: (partition: PartitionBlocks) => BlockScan;
  /** Must be repeatable, and must call `onSeries` for each series that it keeps. */
  readonly find: (partition: PartitionBlocks, scan: BlockScan, onSeries?: () => void) => Promise<T>;
  /** False if the caller needs only the index. */
  readonly readsRows: boolean;
}

export interface Turn<T> {
  readonly partition: PartitionBlocks;
  readonly scan: BlockScan;
  readonly find: () => Promise<T>;
}

interface GroupBudget extends PrefetchBudget {
  blocks: number;
  segments: number;
}

/** Yields the partitions in order. */
export function* searchAhead<T extends SearchResult>(
  partitions: readonly PartitionBlocks[],
  search: Search<T>,
): Generator<Turn<T>> {
  const group: Turn<T>[] = [];
  let budget: GroupBudget = { ...GROUP_MAX };
  for (const partition of partitions) {
    group.push(startTurn(partition, search, budget));
    if (budget.blocks > 0 && partition !== partitions.at(-1)) continue;
    // A scan holds decoded timestamps, so the group must not keep it.
    while (group.length > 0) yield group.shift() as Turn<T>;
    budget = { ...GROUP_MAX };
  }
}

function startTurn<T extends SearchResult>(
  partition: PartitionBlocks,
  search: Search<T>,
  budget: GroupBudget,
): Turn<T> {
  const scan = search.open(partition);
  const find = (): Promise<T> => search.find(partition, scan);
  if (!scan.hasRemoteBlocks) return { partition, scan, find };
  budget.blocks -= scan.blocks.length;
  const onSeries = (): void => {
    budget.segments -= scan.blocks.length;
    if (budget.segments < 0) throw new Fault('aborted', 'the search waits for the turn of its partition');
  };
  const early = search
    .find(partition, scan, onSeries)
    .then((result) => {
      if (search.readsRows) scan.prefetch(result.found, budget);
      return result;
    })
    // The repeated search reports any other failure.
    .catch(() => undefined);
  return { partition, scan, find: async () => (await early) ?? find() };
}
