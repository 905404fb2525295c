/**
 * The feed of the head: the applied log entries of a broker's replicas, as the main thread sends them to the
 * query thread. A batch is a sequence of operations in `cells`. Each operation begins with its code:
 *
 *     event     the next element of `events`
 *     samples   origin | count | count × (twice the series number, plus 1 if stale | time in ms | value)
 *     report    origin | schema | timestamp in seconds | the values of the schema
 *     late      as `report`, for a report that is not the newest of its host
 */
import type { Labels } from '@ringwatch/metrics';
import type { Missing } from '@ringwatch/replica';
import type { TimeSpan } from '@ringwatch/series-index';
import type { HostRetention } from '../../model/expiry.ts';
import type { Past } from '../../model/past.ts';

export const Operation = { event: 0, samples: 1, report: 2, late: 3 } as const;

/** Introduces the reports or the imported series of one host. */
export interface OriginEvent {
  readonly type: 'origin';
  readonly origin: number;
  readonly partition: number;
  readonly hostId: string;
  /** The host's labels for reports, and undefined for imported series. */
  readonly labels: Labels | undefined;
  /** All data from this time on will arrive through the feed. */
  readonly fromMs: number;
  /** Set if the origin has data from the future: the span in which that data lies. */
  readonly future?: TimeSpan | undefined;
  /** No data is older than this. */
  readonly oldestMs: number;
  readonly retention: HostRetention;
}

export type FeedEvent =
  | OriginEvent
  /** After `ready`, the feed has introduced every origin of the partition. */
  | { readonly type: 'attach' | 'ready' | 'detach'; readonly partition: number }
  | { readonly type: 'remove'; readonly origin: number }
  /** Precedes the reports that have changed it. Other reports only extend its last run. */
  | { readonly type: 'past'; readonly origin: number; readonly past: Past }
  /** The host has an older sample than before, so scans may now find more of its history in the store. */
  | { readonly type: 'older'; readonly origin: number; readonly oldestMs: number }
  /** Gives series numbers their keys, or new keys after a trim has freed them. */
  | { readonly type: 'keys'; readonly origin: number; readonly numbers: number[]; readonly keys: string[] }
  | { readonly type: 'schema'; readonly schema: number; readonly keys: readonly string[] }
  | { readonly type: 'drop-schemas' };

export interface FeedBatch {
  readonly nowMs: number;
  readonly cells: Float64Array;
  readonly events: readonly FeedEvent[];
  /** If present, the query thread acknowledges this number when it has applied the batch. */
  readonly sentBytes?: number;
}

/** A message from the head to its feed. A partition that is paused and resumed gets a new, empty head. */
export type FeedCommand =
  | { readonly type: 'acknowledge'; readonly sentBytes: number }
  | { readonly type: 'pause' | 'resume'; readonly partition: number };

/** The outcome of a read barrier. The feed has delivered every acknowledged entry of the other partitions. */
export interface Barrier {
  readonly nowMs: number;
  /** The partitions that another broker must serve. */
  readonly remote: readonly number[];
  /** The partitions in which this broker may be behind. */
  readonly behind: readonly { readonly partition: number; readonly gaps: readonly Missing[] }[];
}
