/** For ringwatch's own packages. This entry point carries no compatibility promise. */
export { OTHER_HOSTS_FACTOR, type AllEntryBodies, type RetireHost } from './entry.ts';
export { fingerprintOf } from './fingerprint.ts';
export { hasReports, kindOf, type HostKind } from './host.ts';
export { gatherSeries } from './samples/gather-series.ts';
export { KEY_BYTES_MAX } from './samples/key-list.ts';
export { isMachineKey } from './samples/machine-metrics.ts';
export { METADATA_MAX } from './samples/metadata-table.ts';
export type { SampleBlock, SampleGroup } from './samples/sample-block.ts';
export { SampleEntryWriter, type SampleSlice } from './samples/sample-entry-writer.ts';
export type { SeriesTable } from './samples/series-table.ts';
export { SCHEMAS_BYTES_MAX, SCHEMAS_MAX } from './schema-table.ts';
export type {
  BucketFolder,
  CatalogueEntry,
  FolderChange,
  ListedBlock,
  WriterChange,
} from './shared-catalogue.ts';
export { SharedCatalogue } from './shared-catalogue.ts';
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
export { wasNeverOnline } from './host.ts';
