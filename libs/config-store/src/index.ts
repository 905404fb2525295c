export { Fault, type FaultCode } from '@ringwatch/kernel';
export { defineNamespace, type NamespaceDefinition } from './define-namespace.ts';
export type { FamilySchema, FamilySchemas } from './family-schema.ts';
export { DOCUMENT_BYTES_MAX, DOCUMENTS_MAX, type Namespace } from './namespace.ts';
export { followAccess, type AccessFollower } from './follow-access.ts';
export { ConfigReader, type ConfigReaderOptions, type ConfigReading } from './config-reader.ts';
export { abbreviateList, describeSourceProblem, type SourceStatus } from './source-status.ts';
export {
  openConfigReader,
  openConfigStore,
  type OpenConfigReaderOptions,
  type OpenConfigStoreOptions,
} from './open-config.ts';
export {
  ConfigStore,
  type ConfigStoreOptions,
  type FamilyListing,
  type StoredDocument,
} from './config-store.ts';
export {
  ConfigWriter,
  COPY_APPLIED,
  COPY_LATER,
  type AlertRuleChecks,
  type ConfigWriterOptions,
  type WriteOptions,
  type WriteResult,
} from './config-writer.ts';
export type { HistoryVersion } from './history/history.ts';
export type { ApplyRequest, ApplyResult } from './plan/apply.ts';
export type { PlanError } from './plan/draft.ts';
export type { Plan, PlannedChange, PlanRequest } from './plan/plan.ts';
export { RedisCopy, type RedisCopyOptions } from './redis-copy.ts';
export {
  ACCESS_KEY,
  ALL_FAMILIES,
  RULE_DOCUMENTS_MAX,
  FAMILIES,
  familySchema,
  QUERY_DOCUMENTS_MAX,
  QUERY_FAMILIES,
  SETTINGS_KEY,
  type BrokerSettings,
  type BucketDocument,
  type Family,
  type FamilyValue,
  type QueryFamily,
  type Route,
  type StorageCluster,
  MAIN_STORAGE_KEY,
} from './families.ts';
export { compareVersions, formatVersion, NO_VERSION, parseVersion, type ConfigVersion } from './version.ts';
export { parseStorageAddress, type StorageEndpoint } from './query-schemas.ts';
export { readCredentials, type Credentials } from '@ringwatch/redis-client';
export { storageDnsLabel } from './storages/storage-services.ts';
export { SourceOfTruth } from './source-of-truth.ts';
export { READ_MODES, type ModeRecord, type ReadMode } from './mode/read-mode.ts';
export type { ModeOptions, ModeSwitch } from './mode/mode-switch.ts';
export type { Drift } from './drift.ts';
export { ConfigRelay, type ConfigRelayOptions, type RelayReport } from './config-relay.ts';
export { MemoryCopy, type CopyListener, type CopyState, type ConfigCopy } from './config-copy.ts';
export { BOOTSTRAP_KEY, type ConfigDocument } from './document.ts';
export { CONFIG_PREFIX, META_KEY } from './layout.ts';
export { canonicalJson, hashOf, type JsonValue } from './canonical-json.ts';
export type { Source } from './document-table.ts';
