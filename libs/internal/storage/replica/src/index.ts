export type { SampleOutcome, SampleWrite } from './log/sample-submissions.ts';
export { ReplicaMachine } from './partition-machine.ts';
export { Submissions, type Outcome } from './log/submissions.ts';
export { CLOCK_JUMP_MS, LeaderClock } from './log/leader-clock.ts';
export { EntryCache } from './log/entry-cache.ts';
export { Feed, IDLE_MS, type FeedCursor, type FeedEvent } from './read/feed.ts';
export type { RangeAnswer } from './read/recent-query.ts';
export { causeOfFailure, evictedGap, MissingParts, type Missing } from './read/missing.ts';
export type { HourSpan } from './read/hour-query.ts';
export { findKnownGapEnd } from './target.ts';
export { recordMovedHistory } from './flush/flusher.ts';
export type { HostStorage } from './flush/host-storage.ts';
export { blockOf, deletedHosts, reportsOf, type RetainedEntry } from './log/retained-log.ts';
export {
  logNameOf,
  type FlushMark,
  type LogEntry,
  type LogPosition,
  type ReplicaLog,
  type StoredRange,
  type StoreOutcome,
  type TargetWrite,
} from './ports.ts';
export { RowRank, type RowRun } from './read/row-runs.ts';
export type { HostPart, Scan, ScanPart } from './read/scan.ts';
export type { SamplePart } from './read/sample-scan.ts';
export type { SampleSelection } from './read/sample-reader.ts';
export type {
  History,
  HistoryTarget,
  LocalMarks,
  PackedTarget,
  SampleRollupStore,
  SampleStore,
  SharedMarks,
  SummaryStore,
  Target,
} from './target.ts';
export { PartitionReplica } from './replica.ts';
export type { ReplicaOptions } from './replica-options.ts';
export type { ChangeReader, DerivedReader, ReplicaReader, ReplicaView, RowReader } from './replica-reader.ts';
export type { ReplicaWriter } from './replica-writer.ts';
export type { Backfill } from './flush/backfill.ts';
export type { FlushStatus } from './flush/flush-status.ts';
export { HistoryCheck, isReadable } from './read/history-check.ts';
export { HostRollups } from './read/host-rollups.ts';
export { REVISION_SECONDS } from './read/window-revisions.ts';
export { acceptedGroups } from './log/sample-index.ts';
export { sampleRollupsOf } from './flush/rollup-maker.ts';
export { StoreOutages } from './flush/store-outages.ts';
export { estimateHostBytes, HostOwners } from './quota/host-owners.ts';
export { ReportQuota, schemasFullFault, type ReportState } from './quota/report-quota.ts';
export { REPORTED_SENDERS_MAX, SeriesBudget, type SeriesUsage } from './quota/series-budget.ts';
export { sharesKeys } from './flush/tier-use.ts';
export { FILL_MAX } from './log/admission.ts';
export { refillReports } from './deletion/refill-reports.ts';
export { unsummarisedHours, windowsOf } from './flush/summary-scan.ts';
export type { NextStore } from './flush/switching-targets.ts';
