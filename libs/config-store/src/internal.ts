/** For ringwatch's own packages. This entry point carries no compatibility promise. */
export { CONFIG_SYNC_SERVICE, ConfigSyncFinder, configSyncMeta } from './consumers/config-sync-finder.ts';
export { consumerSchema, ConsumerTable, type Consumer } from './consumers/consumer-table.ts';
export { familyOfId } from './consumers/version-report.ts';
export { reportVersions } from './consumers/version-reporter.ts';
export { pageOfDocuments } from './consumers/document-page.ts';
export { DashboardIndex } from './dashboards/dashboard-index.ts';
export { DashboardMirror } from './dashboards/dashboard-mirror.ts';
export { HA_FAILOVER_MS, HISTORY_RETENTION_MAX_MS } from './families.ts';
export { RINGWATCH } from './ringwatch-namespace.ts';
export { idOf, type AuthorityState } from './document.ts';
export { Wakeup } from './wakeup.ts';
export { parseBkmonitorRoot } from './bkmonitor/formats.ts';
export { BkmonitorOutput } from './bkmonitor/output.ts';
export { RouteTarget } from './bkmonitor/route-target.ts';
export { StorageTarget } from './bkmonitor/storage-target.ts';
export { credentialsCheck } from './storages/credentials-check.ts';
export { followDocuments, type FollowedDocuments } from './storages/followed-documents.ts';
export { StorageDiscovery } from './storages/storage-discovery.ts';
export { STORAGE_FAMILIES } from './storages/storage-services.ts';
export { normalizeDocument } from './write/normalize.ts';
export { CarryOver } from './carry-over/carry-over.ts';
export { CarryOverFile } from './carry-over/carry-over-record.ts';
export { readEmbeddedFile } from './carry-over/embedded-contents.ts';
export { SourceRecord } from './carry-over/source-record.ts';
export { returnToEmbedded } from './carry-over/return-to-embedded.ts';
export {
  findEpochAhead,
  planRecovery,
  SENSITIVE_FAMILIES,
  type NamedSource,
  type RecoveryItem,
  type Verdict,
} from './recovery/recovery-plan.ts';
export {
  mergeSourcesSchema,
  RecoverySources,
  refillSourcesSchema,
  REQUESTED_EPOCH_MAX,
  type MergeSources,
  type RefillSources,
} from './recovery/recovery-sources.ts';
export { findSnapshots, readSavedFile } from './recovery/saved-file.ts';
export { describeSaved, savedSourceSchema, type SavedSource } from './recovery/saved-source.ts';
export { readSavedDocuments } from './snapshot-file.ts';
export { DEFAULT_LAYOUT, withDefaultSettings } from './defaults.ts';
export { isFields, parseFieldPath, readField, writeField, type FieldPath } from './fields/field-path.ts';
export { findFieldType } from './fields/field-type.ts';
