/**
 * The ports of a storage target, one per job. Every method of a port is required. A target either has a
 * whole port or, if it does not store that kind of data, `undefined` in its place.
 */
import type {
  BlockHint,
  ChunkRange,
  Hours,
  MetricSelection,
  Report,
  Schema,
  StoredChunks,
  SummarisedHosts,
  SummarisedHour,
} from '@ringwatch/metrics';
import type { StoreIdentity, Tombstone } from '@ringwatch/partition';
import type { HostSeries, PageRange, SampleCounts, SampleRollups, StoredPages } from '@ringwatch/samples';
import type {
  FlushMark,
  HourRollupRequest,
  LogPosition,
  StoredRange,
  StoreOutcome,
  TargetWrite,
  WindowSummaryRequest,
} from './ports.ts';

/**
 * History that a shared target has never received, so that no flush mark records it. The target may have a
 * part of these ranges. Times are Unix seconds.
 */
export interface KnownGaps {
  readonly lostUntil?: number | undefined;
  /** The store that the history was moved from had evicted everything older. */
  readonly keptSince?: number | undefined;
}

/** Returns the time up to which a target has known gaps, in Unix seconds. */
export function findKnownGapEnd(target: Pick<TargetInfo, 'knownGaps'> | undefined): number {
  const { lostUntil = -Infinity, keptSince = -Infinity } = target?.knownGaps?.() ?? {};
  return Math.max(lostUntil, keptSince);
}

export interface TargetInfo {
  readonly knownGaps?: (() => KnownGaps | undefined) | undefined;
  /** The target's name in the log. */
  readonly id: string;
  /**
   * `shared`: all replicas use the same store, and the leader flushes. `local`: the store belongs to this
   * replica, and saves its flush progress with each write.
   */
  readonly scope: 'shared' | 'local';
  /** The retention of a host's reports, in milliseconds from their timestamps. */
  readonly retentionMs: (hostId: string) => number;
  /** Returns the store's identity, which may be cached unless `isFresh` is set. */
  identity(isFresh?: boolean): Promise<StoreIdentity>;
}

/** The size and the timing of a flusher's writes. */
export interface WritePolicy {
  /** The preferred number of log bytes per write. An entry is never split. */
  readonly writeBytes: number;
  /**
   * The batch interval in milliseconds. Reports are batched until the next multiple of it, or until they
   * reach `writeBytes`. Partitions then write one after another.
   */
  readonly gatherMs: number;
  /**
   * A write is assumed to survive a failover if the target is unchanged this many milliseconds later. The log
   * does not trim its entries by age before that.
   */
  readonly trailMs: number;
  /** Runs `work`, a write, in a queue slot shared by all partitions. */
  readonly turn: <T>(work: () => Promise<T>) => Promise<T>;
}

export interface ReportWriter {
  /**
   * Writes reports idempotently, and returns their outcomes in order. Rejects on a transient error. Also
   * rejects, without writing, if the target's identity is no longer `to`, because it may have lost earlier
   * writes.
   */
  write(reports: readonly Report[], options: TargetWrite): Promise<readonly StoreOutcome[]>;
  /**
   * Deletes all data of these hosts, ignoring unknown ones. From then on, a shared target rejects their
   * reports from log positions before `deleted`, even if those arrive late.
   */
  forget(hostIds: readonly string[], deleted: LogPosition, to: StoreIdentity): Promise<void>;
}

export interface SeriesDeleter {
  /**
   * Applies the step of a series deletion at the position `options.logged`, idempotently, and rejects as a
   * write does. A shared target then rejects the writes whose `maskedIndex` precedes the step.
   */
  deleteSeries(tombstones: readonly Tombstone[], options: TargetWrite): Promise<void>;
}

export interface ReportReader {
  point(hostId: string, timestamp: number): Promise<Report | undefined>;
  /** Reports with start <= timestamp < end (Unix seconds), at most `limit`. Other metrics may be left out. */
  range(
    hostId: string,
    start: number,
    end: number,
    limit: number,
    select?: MetricSelection,
  ): Promise<StoredRange>;
  /** Returns the end of the target's history blocks in Unix seconds, or -Infinity if it never has any. */
  readonly sealedUntil: () => number;
  /** Returns the target's history blocks, if any. `blockViewOf` of `history-blocks` types them. */
  readonly viewBlocks: () => object | undefined;
  /** The same target without its history blocks, if it can have any. */
  readonly withoutBlocks?: HistoryTarget;
}

export interface ChunkReader {
  /** Returns one page of a host's chunks, undecoded. */
  chunks(hostId: string, range: ChunkRange): Promise<StoredChunks>;
}

/** The samples of imported series. {@link ReportWriter.forget} also deletes a host's samples. */
export interface SampleStore {
  /** Writes samples idempotently, and rejects as {@link ReportWriter.write} does. */
  write(hosts: readonly HostSeries[], options: TargetWrite): Promise<SampleCounts>;
  /** Returns a bounded part of a host's pages, undecoded. */
  pages(hostId: string, range: PageRange): Promise<StoredPages>;
}

/** The per-window summaries of a partition's packed history. Times are Unix seconds. */
export interface SummaryStore {
  readonly windowSeconds: number;
  /** Returns the windows in `windows` that have no summary. */
  missing(windows: readonly number[]): Promise<number[]>;
  /** Returns the hours in `hours` whose rollups may lack reports. */
  missingHours(hours: readonly number[]): Promise<number[]>;
  /** Removes the summaries of `windows`, and the markers of their hours. */
  invalidate(windows: readonly number[]): Promise<void>;
  /** Builds a window's summary. Returns false if a concurrent write invalidated it. */
  make(made: WindowSummaryRequest): Promise<boolean>;
  /** Like {@link make}, for an hour of whole windows. Also returns false if one of them has no summary. */
  makeHour(made: HourRollupRequest): Promise<boolean>;
  /** Returns the summaries in the order of `windows`, with undefined for missing ones. */
  read(
    windows: readonly number[],
    select: MetricSelection,
  ): Promise<(readonly SummarisedHosts[] | undefined)[]>;
  /** Returns a host's rollups for the hours that start in [start, end). See {@link missingHours}. */
  hours(
    hostId: string,
    start: number,
    end: number,
    select: MetricSelection,
    blocks?: BlockHint,
  ): Promise<SummarisedHour[]>;
  /** Returns the schemas of the rollups that {@link hours} would read. */
  hourSchemas(hostId: string, start: number, end: number, blocks?: BlockHint): Promise<Schema[]>;
  /** The rollups of a host on those of `days` that have any, by day; undefined for a corrupt day. */
  readRollups(hostId: string, days: readonly number[]): Promise<ReadonlyMap<number, Hours | undefined>>;
  /** Adds rollups to a day of a host. Of two for the same hour, the one that covers more reports stays. */
  mergeRollups(hostId: string, day: number, hours: Hours): Promise<void>;
}

/** The hourly rollups of imported series. */
export type SampleRollupStore = Required<SampleRollups>;

/** The ports of packed history. The raw tier of Redis has none of them. */
export interface PackedPorts {
  /** Without it, scans use {@link ReportReader.range}. */
  readonly packed: ChunkReader | undefined;
  /** Without it, the leader refuses the samples of the target's hosts. */
  readonly samples: SampleStore | undefined;
  /** A write invalidates the summaries that it outdates. Without summaries, queries read the reports. */
  readonly summaries: SummaryStore | undefined;
  readonly sampleRollups: SampleRollupStore | undefined;
}

/** The log has the flush marks of a shared target. The target itself stores only a watermark. */
export interface SharedMarks {
  readonly scope: 'shared';
  /**
   * Reads the target's own record of the index up to which it has log `logId`, which reveals a restore from
   * an older copy. Returns 0 if it has nothing, or undefined if it cannot tell.
   */
  readWatermark(logId: string): Promise<number | undefined>;
  /**
   * Records beside the reports that the target has everything up to `index`. Never throws. Returns false if
   * the write was rate-limited and should be repeated later.
   */
  keepWatermark(logId: string, index: number): boolean;
}

export type Watermarks = Omit<SharedMarks, 'scope'>;

/** A local target stores its own flush marks. */
export interface LocalMarks {
  readonly scope: 'local';
  /** Loads the persisted mark for log `logId`. */
  recall(logId: string): Promise<FlushMark | undefined>;
  /** Persists the mark with the next write, or soon. Never throws. */
  remember(logId: string, mark: FlushMark): void;
}

/** The ports that a flusher uses. */
export type FlushTarget = TargetInfo &
  WritePolicy &
  ReportWriter &
  SeriesDeleter &
  Pick<PackedPorts, 'samples'>;

/** The ports that queries and the builders of rollups use. */
export type HistoryTarget = TargetInfo & ReportReader & PackedPorts;

/** One storage tier as one partition sees it. Only the code that builds or routes targets needs all ports. */
export type Target = FlushTarget & HistoryTarget & (SharedMarks | LocalMarks);

/** A target that has every port of packed history. */
export type PackedTarget = Target & { readonly [Port in keyof PackedPorts]: NonNullable<PackedPorts[Port]> };

/** A storage target that holds the history of some hosts, and its flush progress. */
export interface History<T = HistoryTarget> {
  readonly target: T;
  readonly mark: () => FlushMark | undefined;
  /**
   * Set if this log never routed the host to the target. The target can then hold only reports of an earlier
   * log, which were written before this time, in Unix seconds.
   */
  readonly inheritedUntil?: number;
}
