/** The read `sealed`: a broker selects or lists series from its history blocks, and returns one page. */
import type { SeriesId } from '@ringwatch/history-blocks';
import type { BlockMark } from '@ringwatch/metrics';
import type { Matcher } from '@ringwatch/promql';
import type { TimeSpan } from '@ringwatch/series-index';
import type { HostIds } from '../model/selector-hosts.ts';
import type { BatchCompleteness } from './batch-completeness.ts';
import type { RulePart } from './fragment-batch.ts';

/** The last series of a page. */
export type SeriesCursor = Pick<SeriesId, 'hostId' | 'origin' | 'key'>;

export type ListingKind =
  | { readonly of: 'series' | 'names' }
  | { readonly of: 'values'; readonly name: string };

/** It also has the optional fields of a `SeriesRequest`, which the port passes on unread. */
export interface SealedRequest extends TimeSpan, RulePart {
  readonly matchers: readonly Matcher[];
  readonly scope: readonly string[] | undefined;
  readonly hostIds: HostIds;
  readonly after?: SeriesCursor | undefined;
  /** Requests a listing in place of batches. */
  readonly listing?: ListingKind;
  /** A page ends with the series, or a listing's partition, that reaches this decoded size. */
  readonly pageBytes: number;
  readonly explain: boolean;
  /** The read itself waits for no read index, because the selection does. */
  readonly allowsStale: true;
}

export interface SealedQuery extends SealedRequest {
  readonly partitions: readonly number[];
}

/** The time that the caller must still scan in some of the covered partitions. */
export interface UnsealedPart {
  readonly partitions: readonly number[];
  readonly startMs: number;
  readonly skipsBlocks: BlockMark;
}

export interface SealedPage extends Pick<BatchCompleteness, 'gaps'> {
  /** The partitions whose blocks this page and the following pages have. */
  readonly covered: readonly number[];
  /** The partitions that a full page of a listing leaves to the next request. */
  readonly deferred?: readonly number[];
  readonly unsealed: UnsealedPart | undefined;
  /** As `BatchWriter` or `ListingWriter` encodes them, so that the main threads only copy them. */
  readonly batches: Uint8Array;
  /** Undefined in the last page. */
  readonly next: SeriesCursor | undefined;
  readonly explanation?: string;
}

/** A call has one batch. */
export interface SealedBatch extends BatchCompleteness {
  /** Undefined if the partitions of the call must be scanned. */
  readonly page?: SealedPage;
}

export type RunSealedQuery = (query: SealedQuery, signal: AbortSignal) => Promise<SealedPage>;
