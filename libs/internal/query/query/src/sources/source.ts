/**
 * The interface of everything that has series. source-contract.spec.ts runs over all implementations.
 *
 * A source receives the slices of a request that no earlier source has covered. It serves its part of them,
 * and returns the slices that later sources must still read. Sources may overlap: the merge joins their
 * series, and the earlier source wins a shared timestamp.
 */
import type { Labels, Matcher, SelectRequest } from '@ringwatch/promql';
import type { TimeSpan } from '@ringwatch/series-index';
import type { Condenser } from '@ringwatch/top-k';
import type { TimeRange } from '../model/expiry.ts';
import type { KeyRequest } from '../model/key-selection.ts';
import type { Past, PastRequest } from '../model/past.ts';
import type { RollupRequest } from '../model/rollup-request.ts';
import type { HostIds } from '../model/selector-hosts.ts';
import type { Cohort, CohortsBatch, CohortsRequest } from '../port/host-batch.ts';
import type { RevisionsBatch, RevisionsRequest } from '../port/revision-batch.ts';
import { scanRangeOf, type ScanRequest, type ScanTarget } from '../port/scan-batch.ts';
import type { SeriesCursor } from '../port/sealed-batch.ts';
import type { Batch, SeriesOrigin } from './batch.ts';
import type { SourceContext } from './source-context.ts';

export interface Source {
  /** Its streams serve the claimed slices even if the data moves, report a gap, or throw `ClaimLost`. */
  select(read: SourceRead<SeriesRequest>): Claim | Promise<Claim>;
  /** Adds the matching series to the listing. @returns the remaining slices. */
  list?(read: SourceRead<ListRequest>, listing: Listing): Promise<readonly Slice[]>;
  /**
   * Adds the pasts of the reporting hosts that the request needs.
   * @param next the slice that the query selects afterwards.
   * @returns the remaining slices.
   */
  pasts?(read: SourceRead<Selector & PastRequest>, found: Past[], next: Slice): Promise<readonly Slice[]>;
  /** Yields the hosts that no other source names. */
  hosts?(context: SourceContext, request: CohortsRequest): AsyncIterable<CohortsBatch>;
  /** Yields the revisions that validate cached results. A copy of another source's data needs none. */
  revisions?(context: SourceContext, request: RevisionsRequest): AsyncIterable<RevisionsBatch>;
}

/** Computes its series from those of the stored sources. It returns one stream, in any fixed order. */
export interface DerivedSource extends Source {
  /** Returns undefined if the selector matches none of its series. The source is then not selected from. */
  reachOf(context: SourceContext, matchers: readonly Matcher[]): Reach | undefined;
}

/** How far before a sample its inputs lie, in milliseconds, or the reason why no cache can validate it. */
export type Reach = number | string;

/** The sources of one query, in their order of precedence. */
export interface Sources {
  readonly stored: readonly Source[];
  readonly derived: readonly DerivedSource[];
}

/** Some hosts during some time. */
export interface Slice extends TimeSpan, ScanTarget {}

/** The slice in seconds. A bound that it shares with the request keeps its exact value. */
export function rangeOfSlice({ exactRange, startMs, endMs }: SeriesRequest, slice: Slice): TimeRange {
  const rounded = scanRangeOf(slice);
  return {
    start: exactRange && slice.startMs === startMs ? exactRange.start : rounded.start,
    end: exactRange && slice.endMs === endMs ? exactRange.end : rounded.end,
  };
}

export function stepsInSeconds({ steps, endMs }: SeriesRequest): ScanRequest['steps'] {
  return steps && { last: endMs / 1_000, every: steps.everyMs / 1_000, width: steps.widthMs / 1_000 };
}

/** Batches in the order of partition, host id, origin (imported first) and series key. */
export type BatchStream = AsyncGenerator<readonly Batch[]>;

export interface Claim {
  readonly streams: readonly BatchStream[];
  readonly remaining: readonly Slice[];
}

export interface SourceRead<R extends Selector> {
  readonly context: SourceContext;
  readonly request: R;
  readonly slices: readonly Slice[];
  readonly feedback: Feedback;
  /**
   * Whether the request may read these series. The merge enforces it, so a source only saves work with it.
   */
  admits(hostId: string, origin: SeriesOrigin): boolean;
  /** Selects from the sources that this source wraps: the later stored sources, or all for a derived one. */
  selectWrapped(request: SeriesRequest, feedback?: Feedback): BatchStream;
  listWrapped(request: ListRequest, listing: Listing): Promise<void>;
  listStored(request: ListRequest, listing: Listing): Promise<void>;
  /** Returns the pasts of the hosts that the request admits, whatever their labels are. */
  readPasts(needs: PastRequest['needs'], span?: TimeSpan): Promise<Past[]>;
}

export interface Selector extends TimeSpan {
  readonly matchers: readonly Matcher[];
  /** The host id patterns that the caller may read. Undefined: all hosts. */
  readonly scope: readonly string[] | undefined;
  readonly hostIds?: HostIds;
  /** The hosts whose reports another request reads. */
  readonly exceptReportsOf?: readonly string[] | undefined;
  /** Restricts the stored series. Undefined: both origins. */
  readonly origin?: 'imported' | 'reported' | undefined;
}

/** A request is plain data, so that any source can serve it, in any thread or broker. */
export interface SeriesRequest extends Selector, KeyRequest, Pick<SelectRequest, 'steps' | 'firstInstantMs'> {
  /** The range in seconds. With it, reports keep their exact timestamps and keys. */
  readonly exactRange?: TimeRange;
  /** Allows batches of aggregates, whose rollups the caller must use. */
  readonly rollups?: RollupRequest | undefined;
  /** Allows summaries. A series may then arrive in several batches, in time order. */
  readonly summaries?: SummaryHints | undefined;
  /** True if no source may change the keys of reports. */
  readonly needsStoredKeys?: boolean;
  /** Adds the series `REPORTS_KEY` to each reporting host, even if it is empty. */
  readonly reportTimes?: 'all' | undefined;
  /** A hint: the time between the steps that follow `firstInstantMs`. */
  readonly instantStepMs?: number | undefined;
  /** Adds the staleness markers of reports, which an instant selector always gets. */
  readonly needsMarkers?: boolean;
  /** A hint: the caller drops the series up to this one. */
  readonly after?: SeriesCursor | undefined;
  /** True if an expired range is not a gap. */
  readonly ignoresExpiry?: boolean;
  /** True if no copy in memory may serve the request. */
  readonly isDurable?: boolean;
}

/** The intervals whose aggregates a typed query can use in place of samples. */
export interface Intervals {
  readonly windows: boolean;
  readonly hours: boolean;
}

export interface SummaryHints {
  readonly cohort: Cohort;
  /** Series selectors; empty selects all series. */
  readonly metrics: readonly string[];
  readonly intervals: Intervals;
  /** Limits the samples to this range, if the request is wider in order to get more summaries. */
  readonly sampleRange?: TimeRange | undefined;
}

/** The state of a running query. A source that returns no summaries may ignore it. */
export interface Feedback {
  /** Allows condensed runs of a series, in the times for which no other source has data. */
  readonly condenserOf?: ((key: string) => Condenser) | undefined;
  /** Returns false for a series of reports that the consumer will ignore. */
  readonly wants?: ((hostId: string, key: string) => boolean) | undefined;
  /** Returns false for a series that its rollups cannot serve. */
  readonly acceptsRollups?: ((key: string) => boolean) | undefined;
  /** Returns true to end the read early. It is called when all series have reached the same time. */
  readonly isFull?: (() => boolean) | undefined;
  /** Called with each range in which the result lacks the data that has expired. */
  readonly onUncovered?: (range: TimeRange) => void;
}

export interface ListRequest extends Selector, Pick<SeriesRequest, 'isDurable'> {
  /**
   * A source may list only the series that are active now, so that it reads no history. With `isDurable`,
   * each active series is listed exactly once.
   */
  readonly isActiveOnly?: boolean;
  /** Also lists the parts of native histograms. By default, a histogram is one series. */
  readonly withParts?: boolean;
}

export interface ListedSeries {
  readonly hostId: string;
  readonly origin: SeriesOrigin;
  readonly labels: Labels;
  /** Contains all samples that the source has of the series within the request's range. */
  readonly lifetime: TimeSpan;
}

/** A source may add a series twice. It may omit the series and the labels that add nothing to `found`. */
export type Listing = { add(series: ListedSeries): void } & (
  | { readonly of: 'series'; isFull(): boolean }
  | { readonly of: 'names'; readonly found: Set<string> }
  | { readonly of: 'values'; readonly name: string; readonly found: Set<string> }
);
