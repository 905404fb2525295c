/** The interface between a replica and a store of samples. */
import type { BlockHint, Schema } from '@ringwatch/metrics';

/** The outcomes of the samples of one write. */
export interface SampleCounts {
  readonly written: number;
  /** The store already had the same value for the series and timestamp. */
  readonly duplicates: number;
  /** The store already had another value, which it keeps. */
  readonly conflicts: number;
  /** The samples are past their retention, or their host was deleted later. */
  readonly expired: number;
}

/** A time range in Unix seconds, start <= timestamp < end, and the pages that are needed from it. */
export interface PageRange {
  readonly start: number;
  readonly end: number;
  /** If given, the store skips each window from `from` to `to` for which this returns false. */
  readonly wants?: ((from: number, to: number) => boolean) | undefined;
  /** The store fetches only the pages whose schema passes. Default: all. */
  readonly selects?: ((schema: Schema) => boolean) | undefined;
  /** If true, the store returns no page bytes. */
  readonly isSchemasOnly?: boolean | undefined;
  readonly blocks?: BlockHint | undefined;
}

export interface StoredPage {
  /** The page's series keys. */
  readonly schema: Schema;
  /** The page's oldest and newest timestamps, in Unix milliseconds. */
  readonly firstMs: number;
  readonly lastMs: number;
  /** Unverified. The page may contain samples outside the range, and expired samples. */
  readonly bytes: Uint8Array;
}

/** A bounded part of a host's pages. */
export interface StoredPages {
  /** Ordered by window, and within a window by write order. */
  readonly pages: readonly StoredPage[];
  /** One message per page that could not be read. */
  readonly unreadable: readonly string[];
  /** The `start` of the next part; undefined for the last part. */
  readonly nextStart: number | undefined;
  /** Writes of the last `stalenessMs` may be missing, because a Redis replica served the read. */
  readonly stalenessMs?: number;
  /** The store dropped samples before this time because it was full. */
  readonly keptSince?: number;
}
