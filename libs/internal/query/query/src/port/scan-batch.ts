/** The request and the batches of a scan, which returns the data of many hosts in its stored form. */
import type { BlockMark, Labels } from '@ringwatch/metrics';
import type { Matcher } from '@ringwatch/promql';
import type { RowRank } from '@ringwatch/replica';
import type { TimeSpan } from '@ringwatch/series-index';
import type { Past, PastRequest } from '../model/past.ts';
import type { RollupPart, RollupRequest } from '../model/rollup-request.ts';
import type { BatchCompleteness } from './batch-completeness.ts';
import type { ImportedPart } from './imported-part.ts';

export interface ScanRequest {
  /** Unix seconds: start <= timestamp < end. */
  readonly start: number;
  readonly end: number;
  /** Only data in (t - width, t] is needed, for t = last, last - every and so on. Seconds. */
  readonly steps?: { readonly last: number; readonly every: number; readonly width: number } | undefined;
  /** The host id patterns that the caller may read. Undefined: all hosts. */
  readonly scope?: readonly string[] | undefined;
  /** Undefined: all hosts in the scope. The hosts of a partition are returned in this order. */
  readonly hostIds?: readonly string[] | undefined;
  /** Returns the hosts of a partition by id instead. */
  readonly sortsHosts?: boolean;
  /** The hosts that another replica has delivered before a failover. */
  readonly exceptHostIds?: readonly string[] | undefined;
  /**
   * For reports, the scan applies the matchers of the metric name and of host labels, and the decoder applies
   * the matchers of series labels. For imported series, the scan applies all matchers.
   */
  readonly matchers: readonly Matcher[];
  /**
   * - `samples`: the data of the selected columns.
   * - `reports`: as `samples`, and also the timestamps of reports that have no selected column.
   * - `schemas`: only the schemas that each host used. Stored history counts by whole windows.
   * - `latest`: only the schema of each host's latest report, if that is in the range, and the keys of its
   *   active imported series. No store is read.
   */
  readonly content: 'samples' | 'reports' | 'schemas' | 'latest';
  /** `all` adds the imported series, and `samples` reads only them. Undefined: only reports. */
  readonly sources?: 'all' | 'samples' | undefined;
  /** True if an expired range is not a gap, because the caller may have other sources for it. */
  readonly ignoresExpiry?: boolean;
  /** True if the caller has all imported samples of the hosts' log entries, so the scan may omit them. */
  readonly skipsLog?: boolean;
  /** For the content `latest`: returns only the hosts that this request needs, with their pasts. */
  readonly pasts?: PastRequest | undefined;
  /** Adds hourly rollups. */
  readonly rollups?: RollupRequest | undefined;
  /** The raw history blocks that the caller reads itself. Another broker reads all of its blocks. */
  readonly skipsBlocks?: BlockMark | undefined;
}

/** @param origin undefined for both origins. */
export function toScanSources(origin: 'imported' | 'reported' | undefined): ScanRequest['sources'] {
  if (origin === undefined) return 'all';
  return origin === 'imported' ? 'samples' : undefined;
}

/** The part of the cluster that a scan reads. */
export interface ScanTarget extends Pick<ScanRequest, 'hostIds' | 'skipsBlocks'> {
  /** Ascending. Undefined: all partitions. */
  readonly partitions?: readonly number[] | undefined;
}

/** The times of reports are rounded to milliseconds, so a scan reaches half a millisecond further. */
export function scanRangeOf({ startMs, endMs }: TimeSpan): Pick<ScanRequest, 'start' | 'end'> {
  return { start: Math.max(0, (startMs - 0.5) / 1_000), end: Math.max(0, (endMs + 0.5) / 1_000) };
}

/** Returns whether any step needs data of the window [from, to). */
export function isTouchedBy({
  last,
  every,
  width,
}: NonNullable<ScanRequest['steps']>): (from: number, to: number) => boolean {
  // A millisecond covers the rounding of timestamps.
  return (from, to) => last - Math.floor((last - from + 0.001) / every) * every - width <= to + 0.001;
}

/** The selected columns of a schema. A stream contains each schema before or with its first use. */
export interface ScannedSchema {
  readonly hash: string;
  /** The number of columns of the whole schema. */
  readonly width: number;
  readonly columns: readonly number[];
  /** The series key of each selected column. */
  readonly keys: readonly string[];
}

/** Rows in `ScanBatch.cells`. A row has the timestamp, the interval and the schema's selected columns. */
export interface ScannedRun {
  readonly schema: string;
  readonly rank: RowRank;
  readonly rows: number;
}

/** A part of a host's data. The parts of a host are consecutive, and may span batches. */
export interface ScannedHost {
  readonly hostId: string;
  /** The host's current labels. */
  readonly labels: Labels;
  /** The host's current interval. */
  readonly intervalMs: number;
  /** The timestamp of the host's newest report, in Unix seconds. */
  readonly newest: number;
  /** See {@link ScanRequest.pasts}. A broker before cluster version 12 omits it. */
  readonly past?: Past;
  /** The sizes of this part's chunks, which are consecutive in `ScanBatch.bytes`. */
  readonly chunkBytes: readonly number[];
  /** Rows of chunks count only before this time. */
  readonly storeEnd: number;
  readonly runs: readonly ScannedRun[];
  /** For the contents `schemas` and `latest`: the hashes of the schemas. */
  readonly schemas: readonly string[];
  /** True if rows with different content may share a timestamp. */
  readonly mayConflict: boolean;
  /** A part has either reports or imported series. The imported series come first. */
  readonly imported?: ImportedPart;
  /** A part with rollups has nothing else. It follows the imported parts. */
  readonly rollups?: RollupPart;
  /** In the last part: the scan has not read the host's reports. */
  readonly skipsReports?: true;
  readonly isLast: boolean;
}

export interface ScanBatch extends BatchCompleteness {
  readonly hosts: readonly ScannedHost[];
  readonly schemas: readonly ScannedSchema[];
  readonly bytes: Uint8Array;
  readonly cells: Float64Array;
  /** The time at which the rows of chunks are tested for expiry, in Unix milliseconds. */
  readonly nowMs: number;
  /** In the last batch: the windows that the scan found in the chunk cache, or had to fetch. */
  readonly chunkCache?: { readonly hits: number; readonly misses: number };
  /** In a routed scan: this is the last batch of that partition. */
  readonly completes?: number;
  /** The consumer must discard the parts of a host whose last part it lacks, because their replica failed. */
  readonly discardsOpenHost?: true;
}
