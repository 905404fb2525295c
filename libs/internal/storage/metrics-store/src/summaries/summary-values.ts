/** The storage interface for summaries and hourly rollups, implemented for Redis and the embedded store. */
import type { Schema } from '@ringwatch/metrics';
import type { DerivedValue, SummaryPart } from '@ringwatch/redis-keyspace';

/**
 * The key of a value: one part of a partition's window, or a host's day. Times are starts in Unix seconds.
 */
export type SummaryKey =
  | { readonly partition: number; readonly window: number; readonly part: SummaryPart }
  | { readonly hostId: string; readonly day: number };

export interface SummaryRead {
  readonly place: SummaryKey;
  /** Read only this byte range. */
  readonly span?: { readonly at: number; readonly bytes: number };
}

export interface SummaryWrite extends DerivedValue {
  readonly place: SummaryKey;
}

export interface SummaryValues {
  /** Returns the values in request order, with undefined for missing ones. */
  read(asked: readonly SummaryRead[]): Promise<(Uint8Array | undefined)[]>;
  /** Writes each value if the stored one equals its `known` value. @returns whether each was written. */
  write(values: readonly SummaryWrite[]): Promise<boolean[]>;
  remove(places: readonly SummaryKey[]): Promise<void>;
  /** @throws {Fault} `data_loss` if the schema is missing. */
  schema(hash: string): Promise<Schema>;
  /** Stores schemas so that they outlive values with a lifetime of `lifetimeMs`. */
  keepSchemas(schemas: Iterable<Schema>, lifetimeMs: number): Promise<void>;
}
