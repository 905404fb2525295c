/** The protocol between a routed reader and the broker that it reads from, which may be its own. */
import type { Missing } from '@ringwatch/replica';
import type { Read, ReadContext, ReadKind, Reads } from './partition-reader.ts';

export interface RoutedRead<K extends ReadKind = ReadKind> extends Read<K> {
  /**
   * Set when no better replica is left. The broker then reads a replica that it has refused before, without
   * a second wait for Raft's read index, and reports these gaps from its refusal.
   */
  readonly lastResortGaps?: readonly Missing[] | undefined;
}

/** A partition that a broker leaves out of a read. */
export interface Refusal {
  readonly partition: number;
  /** Undefined if the broker cannot serve the partition at all. */
  readonly degraded?: Degradation | undefined;
}

/** The reasons why a replica's result would be partial. */
export interface Degradation {
  /** The gaps found while catching up. */
  readonly gaps: readonly Missing[];
  /** The end of the replica's history gap in Unix seconds, or 0 if the read does not overlap one. */
  readonly lostUntil: number;
}

/** The refusals come first, once. The batches cover the other partitions. */
export type SourceMessage<K extends ReadKind = ReadKind> =
  | { readonly refusals: readonly Refusal[] }
  | { readonly batch: Reads[K]['batch'] };

export interface ReplicaSource {
  /** The messages end only after the last batch. Every other ending throws. */
  serve<K extends ReadKind>(read: RoutedRead<K>, context: ReadContext): AsyncIterable<SourceMessage<K>>;
}
