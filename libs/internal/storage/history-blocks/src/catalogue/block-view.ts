/** The blocks of one partition, for a query that reads them itself. */
import type { BlockMark } from '@ringwatch/metrics';
import { hourStartMs } from '@ringwatch/samples';
import type { BucketMap } from '../bucket/bucket-address.ts';
import type { Resolution } from '../format/block-index.ts';
import type { Tombstone } from '../read/tombstone.ts';
import type { LiveBlock } from './catalogue.ts';

/** An hour is sealed this long after its end, so its windows have been over for about two hours. */
const SETTLED_MS = 90 * 60_000;

/** The windows that end by the returned time are settled. */
export function settledUntilMs(nowMs: number): number {
  return hourStartMs(nowMs - SETTLED_MS);
}

export interface BlockView {
  readonly buckets: BucketMap;
  readonly blocks: readonly LiveBlock[];
  /** Set while the store has series deletions to apply. The reader must apply them to the blocks. */
  readonly pendingTombstones?: (hostId: string) => readonly Tombstone[];
  /** With it, a later read of the store omits these blocks, and includes the blocks that follow. */
  readonly mark: BlockMark;
  /** The store has no earlier window of the partition now. Unix seconds. */
  readonly unsealedFrom: (resolution: Resolution) => number;
  /** Whether `unsealedFrom` applies to a host. Undefined: it applies to all. */
  readonly isSealed?: (hostId: string) => boolean;
  /** The partition's rollups may lack the rows from this time on, which arrived expired. Unix seconds. */
  readonly unrolledFrom: number;
  /** The store has evicted raw history before this time, in Unix seconds. */
  readonly keptSince: number;
}

/** A storage target whose settled history is in blocks. */
export interface WithBlocks {
  readonly viewBlocks: () => BlockView | undefined;
}

/** A replica passes the view through without its type, because it does not depend on this library. */
export function blockViewOf(target: {
  readonly viewBlocks: () => object | undefined;
}): BlockView | undefined {
  return target.viewBlocks() as BlockView | undefined;
}
