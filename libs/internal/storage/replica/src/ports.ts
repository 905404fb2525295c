/** The log of a replica, and the values that a replica exchanges with its storage targets (target.ts). */
import type { Report } from '@ringwatch/metrics';
import type { StoreIdentity } from '@ringwatch/partition';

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
  /** See `ReportWriter.write`. */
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

/** Returns the index up to which a target has applied the steps of series deletions. */
export function appliedIndexOf(mark: FlushMark | undefined): number {
  return Math.min(mark?.flushed ?? 0, mark?.heard ?? Infinity);
}

export const HOUR_SECONDS = 3_600;
