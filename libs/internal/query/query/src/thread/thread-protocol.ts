/** The messages between the main thread and the query thread. */
import { Fault, toFault, type FaultCode } from '@ringwatch/kernel';
import type { Read } from '../port/partition-reader.ts';
import type { CacheUsage } from '../runtime/cache-usage.ts';
import type { QueryLimits } from '../runtime/query-limits.ts';
import type { Barrier, FeedBatch, FeedCommand } from '../sources/head/feed-protocol.ts';
import type { HeadUsage } from '../sources/head/head.ts';
import type { QueryCost } from '../sources/source-context.ts';
import type { QueryKind } from './query-kinds.ts';

export interface ThreadSettings {
  readonly partitionCount: number;
  readonly limits: QueryLimits;
  /** The size of the result cache. Default: 0, which turns it off. */
  readonly resultCacheBytes?: number;
  /** The size of the series index and the head. Default: 0, which turns them off. */
  readonly headBytes?: number;
  /** The size to which they may grow until the first `head-limit`. Default: `headBytes`. */
  readonly headLimitBytes?: number;
  /** Whether the broker's store has history blocks. Default: false. */
  readonly hasBlocks?: boolean;
}

/** A structured clone of an error would lose its code and reason. */
export interface PlainFault {
  readonly code: FaultCode;
  readonly detail: string;
  readonly reason: string;
  readonly retryAfterMs?: number | undefined;
  /** The stack of an unexpected error, for the log. */
  readonly stack?: string | undefined;
}

/** The query number of the reads that load the head. */
export const LOADER_QUERY = 0;

export type ToQueryThread =
  | {
      readonly type: 'run';
      readonly query: number;
      readonly kind: QueryKind;
      readonly request: unknown;
      readonly barrier?: Barrier | undefined;
      readonly hasAliases?: boolean | undefined;
      readonly readsPeers?: boolean | undefined;
      readonly remotePartitions?: readonly number[] | undefined;
    }
  | { readonly type: 'feed'; readonly batch: FeedBatch }
  | { readonly type: 'await-head' | 'shorten-head' }
  | { readonly type: 'head-limit'; readonly bytes: number }
  | { readonly type: 'cancel'; readonly query: number }
  /** The reply that is `done` closes the read, and may have its last batch. Each message wakes a thread. */
  | { readonly type: 'batch'; readonly read: number; readonly next: IteratorResult<unknown> }
  | { readonly type: 'read-failed'; readonly read: number; readonly fault: PlainFault };

export interface QuerySuccess {
  readonly result: unknown;
  readonly cost: QueryCost;
}

/** Each `run` gets one `result` or `failed`. An `open`, `pull` or `barrier` gets at most one reply. */
export type FromQueryThread =
  | ({ readonly type: 'result'; readonly query: number } & QuerySuccess)
  /** The results of the rule queries that ended in one event-loop tick, by query. */
  | { readonly type: 'rule-results'; readonly results: ReadonlyMap<number, QuerySuccess> }
  | { readonly type: 'failed'; readonly query: number; readonly fault: PlainFault; readonly cost: QueryCost }
  | {
      readonly type: 'open';
      readonly query: number;
      readonly read: number;
      readonly what: Read;
      readonly work: number;
    }
  | {
      readonly type: 'barrier';
      readonly query: number;
      readonly read: number;
      readonly partitions: readonly number[];
    }
  | { readonly type: 'feed-command'; readonly command: FeedCommand }
  | { readonly type: 'head-usage'; readonly usage: HeadUsage }
  | { readonly type: 'head-loaded' }
  | { readonly type: 'cache-usage'; readonly usage: CacheUsage }
  | { readonly type: 'corrupt'; readonly detail: string }
  | { readonly type: 'pull'; readonly read: number; readonly work: number }
  | { readonly type: 'close'; readonly read: number };

/** The part of a `Worker` or `MessagePort` that the protocol uses. */
export interface ThreadPort<In, Out> {
  postMessage(message: Out): void;
  postMessage(message: Out, transfer: ArrayBuffer[]): void;
  on(event: 'message', listener: (message: In) => void): unknown;
}

/** Whether the kind is a part of another query, which waits for it. */
export function isQueryPart(kind: QueryKind): boolean {
  return kind === 'fragment' || kind === 'sealed';
}

export function toPlainFault(error: unknown): PlainFault {
  const { code, detail, reason, retryAfterMs } = toFault(error);
  return {
    code,
    detail,
    reason,
    retryAfterMs,
    stack: error instanceof Fault ? undefined : (error as Error | undefined)?.stack,
  };
}

export function fromPlainFault({ code, detail, reason, retryAfterMs, stack }: PlainFault): Fault {
  return new Fault(code, detail, {
    reason,
    cause: stack,
    ...(retryAfterMs !== undefined && { retryAfterMs }),
  });
}

/** Below this size a copy costs less than a transfer, and the memory may be Node's shared buffer pool. */
const TRANSFER_BYTES_MIN = 16 * 1024;

/** The buffers of the large typed arrays that are fields of `message`, or elements of an array field. */
export function transferablesOf(message: unknown): ArrayBuffer[] {
  const buffers = new Set<ArrayBuffer>();
  const add = (value: unknown): void => {
    if (!ArrayBuffer.isView(value) || value.byteLength < TRANSFER_BYTES_MIN) return;
    if (value.byteLength === value.buffer.byteLength) buffers.add(value.buffer as ArrayBuffer);
  };
  for (const field of Object.values(message ?? {})) {
    if (Array.isArray(field)) field.forEach(add);
    else add(field);
  }
  return [...buffers];
}
