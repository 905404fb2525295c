/**
 * The external interfaces of a replica. A Raft group and the stores of libs/metrics-store satisfy them
 * structurally.
 */
import type {
  Hours,
  MetricSelection,
  Report,
  Schema,
  SummarisedHosts,
  SummarisedHour,
} from '@ringwatch/metrics';
import type { BlockHint, ChunkRange, StoredChunks } from '@ringwatch/metrics/internal';
import type { StoreIdentity } from '@ringwatch/partition';
import type { Tombstone } from '@ringwatch/partition/internal/tombstones';
import type { HostSeries, PageRange, SampleCounts, StoredPages } from '@ringwatch/samples';
import type { SampleRollups } from '@ringwatch/samples/internal';

/** A log entry that was read back. */
export interface LogEntry {
  readonly index: number;
  readonly data: Buffer;
}

/** The partition's log on this node. */
export interface ReplicaLog {
  /** The identity of the log. Indices of different logs are not comparable. */
  readonly logId: string;
  /**
   * Proposes an entry, and resolves with its index once it is committed and applied here. Leader only. With
   * `relieves`, even a full log accepts the entry, because such entries free space.
   * @throws {Fault} reason `entry_too_large` if a smaller entry would be accepted.
   */
  propose(data: Buffer, relieves?: boolean): Promise<number>;
  /**
   * Reads committed entries from index `from` onwards: at least one, and then up to `bytesMax`.
   * @throws {Fault} `out_of_range` if `from` has been truncated; `unavailable` if the log cannot be read.
   */
  read(from: number, bytesMax: number): Promise<readonly LogEntry[]>;
  /** Pins the entries from `index` onwards, regardless of the size limit. Earlier ones may be truncated. */
  hold(index: number): void;
}

/** A position in a log. */
export interface LogPosition {
  /** The log's name. It changes when the log may have lost its tail, because indices are then reused. */
  readonly log: string;
  readonly index: number;
  /** For a write: its data has no series that were deleted up to this index. Default: `index`. */
  readonly maskedIndex?: number;
}

/** Returns the name under which targets know a log that may have lost its tail `ends` times. */
export function logNameOf(logId: string, ends: number): string {
  return ends === 0 ? logId : `${logId}+${ends}`;
}

/** The options of a write to a target. */
export interface TargetWrite {
  /** The retention of a host's reports, in milliseconds from their timestamps. */
  readonly retentionMs: (hostId: string) => number;
  /** The current time for retention, in Unix milliseconds. */
  readonly nowMs: number;
  /**
   * The time at which the log accepted the data, in Unix milliseconds. The embedded store also takes data
   * that has expired since then, for its rollups.
   */
  readonly acceptedMs?: number;
  /** The position of the last entry that contributes reports. */
  readonly logged?: LogPosition;
  /** See {@link StorageTarget.write}. */
  readonly to?: StoreIdentity;
  /** Returns false while no sender is waiting or about to. An in-process store may then write slowly. */
  readonly isUrgent?: () => boolean;
}

/**
 * The outcome of writing a report. `expired`: it is past its retention, or its host was deleted later.
 * `refused`: it can never be stored. `kept`: a different report was stored first, given here if it is
 * readable.
 */
export type StoreOutcome =
  | 'written'
  | 'duplicate'
  | 'expired'
  | 'refused'
  | { readonly kept: Report | undefined };

/** A range of a host's history. */
export interface StoredRange {
  /** Oldest first. */
  readonly reports: readonly Report[];
  /** One message per unreadable report. */
  readonly unreadable: readonly string[];
  /** An upper bound on how stale the result is, in milliseconds. Absent if it is current. */
  readonly stalenessMs?: number;
  /**
   * Reports before this time (Unix seconds) were dropped for lack of space. Absent if the range is
   * unaffected.
   */
  readonly keptSince?: number;
}

/** A request to summarise one window of a partition. */
export interface WindowSummaryRequest {
  /** The window's start, in Unix seconds. */
  readonly window: number;
  /** Returns all hosts that may have reported in the window. It is a function because the work may queue. */
  readonly hostIds: () => readonly string[];
  /**
   * The rows belong to the hosts that existed at this log index: the target has applied every deletion up to
   * it. It is read together with {@link hostIds}, so it may be a getter.
   */
  readonly index: number;
  /** How long the summary is kept after the window's end, milliseconds. */
  readonly lifetimeMs: number;
}

/** A request to build the rollups of one hour. */
export interface HourRollupRequest extends Pick<WindowSummaryRequest, 'lifetimeMs'> {
  /** The hour's start, in Unix seconds. */
  readonly hour: number;
  /** True if the host existed at log index `index` and has not been deleted since. */
  readonly isKnown: (hostId: string, index: number) => boolean;
}

/** The per-window summaries of a partition's packed history. Times are Unix seconds. */
export interface WindowSummaries {
  readonly windowSeconds: number;
  /** Returns the windows in `windows` that have no summary. */
  missing(windows: readonly number[]): Promise<number[]>;
  /** Returns the hours in `hours` whose rollups may lack reports. */
  missingHours(hours: readonly number[]): Promise<number[]>;
  /** Removes the summaries of `windows`, and the markers of their hours. */
  invalidate?(windows: readonly number[]): Promise<void>;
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
  hourSchemas?(hostId: string, start: number, end: number, blocks?: BlockHint): Promise<Schema[]>;
  /** The rollups of a host on those of `days` that have any, by day; undefined for a corrupt day. */
  readRollups?(hostId: string, days: readonly number[]): Promise<ReadonlyMap<number, Hours | undefined>>;
  /** Adds rollups to a day of a host. Of two for the same hour, the one that covers more reports stays. */
  mergeRollups?(hostId: string, day: number, hours: Hours): Promise<void>;
}

/** A store to which reports are flushed and from which history is read. */
export interface StorageTarget {
  /** The target's name in the log. */
  readonly id: string;
  /**
   * `shared`: all replicas use the same store, and the leader flushes. `local`: the store belongs to this
   * replica, and saves its flush progress with each write.
   */
  readonly scope: 'shared' | 'local';
  /** The preferred number of log bytes per write. Default 64 KiB. */
  readonly writeBytes?: number;
  /**
   * The batch interval in milliseconds. Reports are batched until the next multiple of it, or until they
   * reach `writeBytes`. Partitions then write one after another. Default 0.
   */
  readonly gatherMs?: number;
  /**
   * A write is assumed to survive a failover if the target is unchanged this many milliseconds later. The log
   * does not trim its entries by age before that. Default 60 s.
   */
  readonly trailMs?: number;
  /** The retention of a host's reports, in milliseconds from their timestamps. */
  readonly retentionMs: (hostId: string) => number;
  /** Packed history only. {@link write} invalidates the summaries that it outdates. */
  readonly summaries?: WindowSummaries;
  /** The end of the target's history blocks, in Unix seconds. It carries no compatibility promise. */
  readonly sealedUntil?: () => number;
  /** Runs `work`, a write, in a queue slot shared by all partitions. Default: runs it immediately. */
  readonly turn?: <T>(work: () => Promise<T>) => Promise<T>;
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
  /**
   * Applies the step of a series deletion at the position `options.logged`, idempotently, and rejects as
   * {@link write} does. A shared target then rejects the writes whose `maskedIndex` precedes the step.
   * It carries no compatibility promise.
   */
  deleteSeries?(tombstones: readonly Tombstone[], options: TargetWrite): Promise<void>;
  identity(isFresh?: boolean): Promise<StoreIdentity>;
  point(hostId: string, timestamp: number): Promise<Report | undefined>;
  /** Reports with start <= timestamp < end (Unix seconds), at most `limit`. Other metrics may be left out. */
  range(
    hostId: string,
    start: number,
    end: number,
    limit: number,
    select?: MetricSelection,
  ): Promise<StoredRange>;
  /** Packed history only: one page of a host's chunks, undecoded. Without it, scans use {@link range}. */
  chunks?(hostId: string, range: ChunkRange): Promise<StoredChunks>;
  /**
   * Packed history only. Writes samples idempotently, and rejects as {@link write} does. {@link forget} also
   * deletes a host's samples.
   */
  writeSamples?(hosts: readonly HostSeries[], options: TargetWrite): Promise<SampleCounts>;
  /** Packed history only: a bounded part of a host's pages of samples, undecoded. */
  pages?(hostId: string, range: PageRange): Promise<StoredPages>;
  /** Packed history only: the hourly rollups of samples. It carries no compatibility promise. */
  readonly sampleRollups?: SampleRollups;
  /**
   * Shared targets only. Reads the target's own record of the index up to which it has log `logId`, which
   * reveals a restore from an older copy. Returns 0 if it has nothing, or undefined if it cannot tell.
   */
  readWatermark?(logId: string): Promise<number | undefined>;
  /**
   * Shared targets only. Records beside the reports that the target has everything up to `index`. Never
   * throws. Returns false if the write was rate-limited and should be repeated later.
   */
  keepWatermark?(logId: string, index: number): boolean;
  /** Local targets only. Loads the persisted mark for log `logId`. */
  recall?(logId: string): Promise<FlushMark | undefined>;
  /** Local targets only. Persists the mark with the next write, or soon. Never throws. */
  remember?(logId: string, mark: FlushMark): void;
}

/** The persisted flush progress of a target. */
export interface FlushMark {
  readonly identity: StoreIdentity;
  /** The target has acknowledged everything up to this index. */
  readonly flushed: number;
  /** Everything up to this index is assumed to survive a failover of the target. */
  readonly believed: number;
  /** The target lacks reports dated up to this time (Unix seconds), and the log no longer has them. */
  readonly lostUntil?: number;
  /** How many times the log may have lost its tail through the permanent loss of members. Absent if never. */
  readonly ends?: number;
  /** The reports after `believed` and up to this index have later copies in the log. Absent if none do. */
  readonly carried?: number;
  /** The target has applied the deletions of hosts and series up to this index. Default: `flushed`. */
  readonly heard?: number;
}

/** A storage target that holds the history of some hosts, and its flush progress. */
export interface History {
  readonly target: StorageTarget;
  readonly mark: () => FlushMark | undefined;
  /**
   * Set if this log never routed the host to the target. The target can then hold only reports of an earlier
   * log, which were written before this time, in Unix seconds.
   */
  readonly inheritedUntil?: number;
}

/** Returns the index up to which a target has applied the steps of series deletions. */
export function appliedIndexOf(mark: FlushMark | undefined): number {
  return Math.min(mark?.flushed ?? 0, mark?.heard ?? Infinity);
}

export const HOUR_SECONDS = 3_600;
