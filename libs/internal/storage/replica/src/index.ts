export { Flusher } from './legacy/flusher.ts';
export { HourQuery, RecentQuery } from './legacy/queries.ts';
export { PartitionMachine, Replica, type ReplicaOptions } from './legacy/replica.ts';
export type { StorageTarget, WindowSummaries } from './legacy/storage-target.ts';
export type { SampleOutcome, SampleRefusal, SampleWrite } from './log/sample-submissions.ts';
export type { CommittedEntry, SnapshotParts } from './partition-machine.ts';
export { Submissions, type Outcome } from './log/submissions.ts';
export { CLOCK_JUMP_MS, LeaderClock } from './log/leader-clock.ts';
export { EntryCache } from './log/entry-cache.ts';
export { Feed, IDLE_MS, type FeedCursor, type FeedEvent } from './read/feed.ts';
export type { RangeAnswer } from './read/recent-query.ts';
export { MissingParts, type Missing } from './read/missing.ts';
export type { HourSpan } from './read/hour-query.ts';
export { FleetQuery, type FleetRange, type FleetTotals } from './legacy/fleet-query.ts';
export type { FlusherState } from './flush/flusher.ts';
export type { HostStorage } from './flush/host-storage.ts';
export { TRAIL_MS } from './flush/flush-progress.ts';
export {
  blockOf,
  deletedHosts,
  forgottenHosts,
  reportsOf,
  RetainedLog,
  type RetainedEntry,
} from './log/retained-log.ts';
export { RefusedReports, type HostRefusals, type RefusedReport } from './flush/refused-reports.ts';
export type {
  FlushMark,
  LogEntry,
  LogPosition,
  HourRollupRequest,
  WindowSummaryRequest,
  ReplicaLog,
  StoredRange,
  StoreOutcome,
  TargetWrite,
} from './ports.ts';
export { type MadeWindow, type MadeHour, type HostPlaces, LEAP_MS } from './legacy/deprecated.ts';
