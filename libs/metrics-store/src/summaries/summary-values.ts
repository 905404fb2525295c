/** Where summaries and hourly rollups are kept, as a port: in Redis, and in the embedded database. */
import type { Schema } from '@ringwatch/metrics';
import type { DerivedValue, SummaryPart } from '@ringwatch/redis-keyspace';

/** Part of a partition's window, or a day of a host; times are Unix seconds of their start. */
export type SummaryPlace =
  | { readonly partition: number; readonly window: number; readonly part: SummaryPart }
  | { readonly hostId: string; readonly day: number };

export interface AskedValue {
  readonly place: SummaryPlace;
  /** Only these bytes of it. */
  readonly span?: { readonly at: number; readonly bytes: number };
}

export interface PlacedValue extends DerivedValue {
  readonly place: SummaryPlace;
}

export interface SummaryValues {
  /** In the order of what was asked for; undefined where nothing is. */
  read(asked: readonly AskedValue[]): Promise<(Uint8Array | undefined)[]>;
  /** Writes each value that finds what its writer knows. @returns of each whether it did. */
  write(values: readonly PlacedValue[]): Promise<boolean[]>;
  remove(places: readonly SummaryPlace[]): Promise<void>;
  /** @throws {Fault} `data_loss` when it is lost. */
  schema(hash: string): Promise<Schema>;
  /** Keeps schemas for what lives for so long, milliseconds. */
  keepSchemas(schemas: Iterable<Schema>, lifetimeMs: number): Promise<void>;
}
