/**
 * What a replica needs of the world. Structural: a Raft group and the stores of libs/metrics-store satisfy
 * them.
 */
import type { Hours, MetricSelection, Report, SummarisedHosts, SummarisedHour } from '@ringwatch/metrics';
import type { ChunkRange, StoredChunks } from '@ringwatch/metrics/internal';
import type { StoreIdentity } from '@ringwatch/partition';

/** An entry of the log, as it is read back. */
export interface LogEntry {
  readonly index: number;
  readonly data: Buffer;
}

/** The partition's log on this node. */
export interface ReplicaLog {
  /** Its identity: indices of another one mean nothing here. */
  readonly logId: string;
  /**
   * Resolves with the index when the entry is committed and was applied here. Only the leader may. With
   * `relieves` a full log takes it too, for by such entries it is freed.
   * @throws {Fault} reason `entry_too_large` when a smaller one would be taken.
   */
  propose(data: Buffer, relieves?: boolean): Promise<number>;
  /**
   * Committed entries from `from` on, in order: at least one, then up to `bytesMax`.
   * @throws {Fault} `out_of_range` when the log does not reach back so far, `unavailable` when it cannot be
   *   read.
   */
  read(from: number, bytesMax: number): Promise<readonly LogEntry[]>;
  /** The log keeps everything from `index` on, whatever its limit says; it may forget what lies before. */
  hold(index: number): void;
}

/** Where the log has something. */
export interface LogPosition {
  /** Another one once the log may have lost its end: what then comes at an index is something else. */
  readonly log: string;
  readonly index: number;
}

/** What targets know a log by that may have lost its end so often. */
export function logNameOf(logId: string, ends: number): string {
  return ends === 0 ? logId : `${logId}+${ends}`;
}

/** What a write of reports comes with. */
export interface TargetWrite {
  /** How long reports of a host live after their own time, milliseconds. */
  readonly retentionMs: (hostId: string) => number;
  /** The time by which that counts, Unix milliseconds. */
  readonly nowMs: number;
  /** The last entry that has some of them. */
  readonly logged?: LogPosition;
  /** See {@link StorageTarget.write}. */
  readonly to?: StoreIdentity;
  /** False while no sender waits for it, nor will soon: a store in this process may take its time. */
  readonly isUrgent?: () => boolean;
}

/**
 * What became of a report: `expired` when its lifetime is over, or its host was deleted after it; `refused`
 * when it will never be stored; and where other content is there first and stays, that, as far as it can be
 * read.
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
  /** A sentence for each report that cannot be read. */
  readonly unreadable: readonly string[];
  /** All that was there so long ago is in it, milliseconds. Absent: it is of this moment. */
  readonly stalenessMs?: number;
  /**
   * The target had no room for what is dated before, Unix seconds. Absent: nothing of the range has gone
   * so.
   */
  readonly keptSince?: number;
}

/** A window of a partition whose summary is to be made. */
export interface MadeWindow {
  /** Its start, Unix seconds. */
  readonly window: number;
  /** All that may have reported in it, when it is asked: a summary may have to wait for its turn. */
  readonly hostIds: () => readonly string[];
  /**
   * The rows belong to the hosts that existed at this log index: the target has applied every deletion up to
   * it. It is read together with {@link hostIds}, so it may be a getter.
   */
  readonly index: number;
  /** How long the summary is kept after the window's end, milliseconds. */
  readonly lifetimeMs: number;
}

/** An hour whose rollups are to be made. */
export interface MadeHour extends Pick<MadeWindow, 'lifetimeMs'> {
  /** Its start, Unix seconds. */
  readonly hour: number;
  /** True when a host is the one that it was at `index` of the log: it was not deleted since. */
  readonly isKnown: (hostId: string, index: number) => boolean;
}

/** What all hosts of the partition did in the windows of packed history. Times are Unix seconds. */
export interface WindowSummaries {
  readonly windowSeconds: number;
  /** Those of `windows` that have none. */
  missing(windows: readonly number[]): Promise<number[]>;
  /** Those of `hours` whose rollups may lack reports. */
  missingHours(hours: readonly number[]): Promise<number[]>;
  /** False when it is missing still, for reports came meanwhile. */
  make(made: MadeWindow): Promise<boolean>;
  /**
   * As {@link make}, of an hour that is made of whole windows; false too while one of them has no summary.
   */
  makeHour(made: MadeHour): Promise<boolean>;
  /** In the order of `windows`; undefined where there is none. */
  read(
    windows: readonly number[],
    select: MetricSelection,
  ): Promise<(readonly SummarisedHosts[] | undefined)[]>;
  /** Of the hours that begin from `start` on and before `end`; see {@link missingHours}. */
  hours(hostId: string, start: number, end: number, select: MetricSelection): Promise<SummarisedHour[]>;
  /** The rollups of a host on those of `days` that have any, by day; undefined for a corrupt day. */
  readRollups?(hostId: string, days: readonly number[]): Promise<ReadonlyMap<number, Hours | undefined>>;
  /** Adds rollups to a day of a host. Of two for the same hour, the one that covers more reports stays. */
  mergeRollups?(hostId: string, day: number, hours: Hours): Promise<void>;
}

/** A place that reports are flushed to and history is read from. */
export interface StorageTarget {
  /** Known under this name in the log. */
  readonly id: string;
  /**
   * `shared`: all replicas see the same, the leader flushes. `local`: this replica's own, which keeps with
   * each write how far it got.
   */
  readonly scope: 'shared' | 'local';
  /** Bytes of the log that one write takes best; default 64 KiB. */
  readonly writeBytes?: number;
  /**
   * Reports gather for a write until the next multiple of this time, unless there are as many bytes before;
   * partitions write one after the other then. Milliseconds, default 0.
   */
  readonly gatherMs?: number;
  /** How long it keeps reports of a host after their own time, milliseconds. */
  readonly retentionMs: (hostId: string) => number;
  /** Of packed history. {@link write} removes those that no longer hold. */
  readonly summaries?: WindowSummaries;
  /** Runs `work`, a write, when its turn among those of all partitions has come. Default: at once. */
  readonly turn?: <T>(work: () => Promise<T>) => Promise<T>;
  /**
   * Writes reports and tells of each, in their order, what became of it; equal ones again are fine. Rejects
   * when it may work later, and without a try when the target is another one than `to` by now: it may lack
   * what came before.
   */
  write(reports: readonly Report[], options: TargetWrite): Promise<readonly StoreOutcome[]>;
  /**
   * Deletes all that is stored of these hosts; those that are not there are fine. A shared target takes
   * nothing of them from then on that the log has before `deleted`, also when it is sent late.
   */
  forget(hostIds: readonly string[], deleted: LogPosition, to: StoreIdentity): Promise<void>;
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
   * Of a shared target: up to which index of the log `logId` it says itself that it has everything, for it
   * may come back with an older copy of its data. 0 when it has nothing, undefined when it cannot say.
   */
  readWatermark?(logId: string): Promise<number | undefined>;
  /**
   * Of a shared target: keeps beside the reports that it has everything up to `index`; never rejects. False
   * when it was told so just now, and wants to be told again later.
   */
  keepWatermark?(logId: string, index: number): boolean;
  /** Of a local target: what it remembers of the log `logId`. */
  recall?(logId: string): Promise<FlushMark | undefined>;
  /** Of a local target: remembers it, with the next write or soon; never rejects. */
  remember?(logId: string, mark: FlushMark): void;
}

/** What is remembered of a target. */
export interface FlushMark {
  readonly identity: StoreIdentity;
  /** Everything up to here is acknowledged by it. */
  readonly flushed: number;
  /** Everything up to here outlives a failover of it. */
  readonly believed: number;
  /** It lacks reports that are dated up to this, and the log no longer has them; Unix seconds. */
  readonly lostUntil?: number;
  /** How often the log may have lost its end, because members were gone for good. Absent: never. */
  readonly ends?: number;
  /** What came after `believed` and up to here was logged again later. Absent: nothing was. */
  readonly carried?: number;
  /** It has heard of what was deleted up to here. Absent: up to `flushed`. */
  readonly heard?: number;
}

/** A storage target that holds the history of some hosts, and its flush progress. */
export interface History {
  readonly target: StorageTarget;
  readonly mark: () => FlushMark | undefined;
}

export const HOUR_SECONDS = 3_600;
