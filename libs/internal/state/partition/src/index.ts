export {
  DeleteStatus,
  PartitionState,
  ReportStatus,
  type AppliedEntry,
  type DeletedHost,
} from './partition-state.ts';
export {
  clusterOf,
  MAIN_CLUSTER,
  packedTierOf,
  PERIODS_MAX,
  ownBucketOf,
  ownerOfBucket,
  type StorageRoutes,
  type RoutePeriod,
} from './storage-routes.ts';
export { targetOf } from './storage-targets.ts';
export {
  carriedEntry,
  controlEntry,
  dataIndexOf,
  gatheredEntry,
  OTHER_HOSTS_FACTOR,
  readEntry,
  refillEntry,
  reportsEntry,
  type ControlBodies,
  type ControlKind,
  type DeleteHosts,
  type Entry,
  type Layout,
  type PartitionSettings,
  type RetireHost,
  type StorageRoute,
  type StorageRouting,
  type StoreIdentity,
  type Watermark,
} from './entry.ts';
export {
  hasReports,
  intervalOf,
  kindOf,
  latestOf,
  statusOf,
  wasNeverOnline,
  type HostKind,
  type HostRecord,
} from './host.ts';
export { runningAtMs } from './liveness.ts';
export { HostPast, type PastTimes } from './past/host-past.ts';
export { LABEL_PERIODS_MAX } from './past/label-periods.ts';
export { DORMANT_AFTER_MS, hasOwnUp, type RestoredPast } from './past/record-past.ts';
export { DOWN_INTERVALS, downMsOf, findRun, RUNS_MAX, type Run } from './past/report-runs.ts';
export { fingerprintOf, recordFingerprint } from './fingerprint.ts';
export { QUOTA_RETRY_MS, statusFault } from './status-fault.ts';
export { roundReports } from './rounding.ts';
export { SnapshotReader, writeSnapshot } from './snapshot.ts';
export { SCHEMAS_BYTES_MAX, SCHEMAS_MAX } from './schema-table.ts';
export { Timeline, type ReportLocation } from './timeline.ts';
export { gatherSeries } from './samples/gather-series.ts';
export { KEY_BYTES_MAX } from './samples/key-list.ts';
export { isMachineKey } from './samples/machine-metrics.ts';
export { METADATA_MAX } from './samples/metadata-table.ts';
export type { SampleBlock, SampleGroup } from './samples/sample-block.ts';
export { SampleEntryWriter, type SampleSlice } from './samples/sample-entry-writer.ts';
export type { SeriesTable } from './samples/series-table.ts';
export {
  SharedCatalogue,
  type BucketFolder,
  type CatalogueEntry,
  type FolderChange,
  type ListedBlock,
  type WriterChange,
} from './shared-catalogue.ts';
export {
  clampLifetime,
  findBounds,
  findRule,
  LATER_RULES_MAX,
  type AppliedRetention,
  type RetentionBounds,
  type RetentionEntry,
  type RetentionField,
  type RetentionRequest,
  type RetentionRule,
  type RetentionRules,
} from './applied-retention.ts';
export { UNBOUND_IDENTITY, type PartitionSwitch } from './store-switch.ts';
export { isFirstDeleted } from './deletion/delete-series.ts';
export { toKeySelectors } from './deletion/key-selectors.ts';
export { Mask, toInstant } from './deletion/mask.ts';
export { maskChunk, maskHours, maskPage, maskRollupPage, type MaskedChunk } from './deletion/mask-encoded.ts';
export {
  SERIES_DELETIONS_MAX,
  type DeletedSeries,
  type DeleteSeries,
  type SeriesDeletionRecord,
  type SeriesDeletions,
} from './deletion/series-deletions.ts';
export {
  coversHost,
  coversKey,
  coversSpan,
  touchesSpan,
  widenToHours,
  type KeySelectors,
  type SeriesOrigin,
  type SpanMs,
  type Tombstone,
} from './deletion/tombstone.ts';
