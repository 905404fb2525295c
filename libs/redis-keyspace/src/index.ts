export { Keyspace, type KeyProfile, type KeyspaceOptions } from './keyspace.ts';
export {
  BEACONS,
  CONFIG_STREAM_LENGTH_MAX,
  HOST_FIELDS,
  PAGE_FIELDS,
  REPORT_FIELDS,
  type KeyKind,
  type KeyRef,
  type SummaryPart,
} from './key-ref.ts';
export {
  CHUNK_WINDOW_SECONDS,
  chunkWindowStart,
  DEFAULT_RETENTION,
  retentionFor,
  lifetimeMsOf,
  rollupPeriodStart,
  type Retention,
} from './retention.ts';
export {
  readWriteReports,
  REPORTS_PER_CALL_MAX,
  WRITE_REPORTS,
  writeReportsCall,
  type HostReports,
  type StoredReport,
  type WriteReportOutcome,
} from './write-reports.ts';
export { DELETE_HOST, deleteHostCall } from './delete-host.ts';
export { WRITE_SCHEMA, writeSchemaCall } from './write-schema.ts';
export {
  knownChunks,
  readWriteChunks,
  WRITE_CHUNKS,
  writeChunksCall,
  type HostChunks,
  type KnownChunks,
  type StoredChunks,
  type WriteChunksOutcome,
} from './write-chunks.ts';
export {
  WRITE_ROLLUP,
  WRITE_SUMMARY,
  writeRollupCall,
  writeSummaryCall,
  type DerivedValue,
} from './write-summary.ts';
export { DELETE_CHUNKS, deleteChunksCall } from './delete-chunks.ts';
export { REPAIR_INDEX, repairIndexCall } from './repair-index.ts';
export { READ_REPORTS, readReadReports, readReportsCall, type FoundReport } from './read-reports.ts';
export type { LogPosition } from './log-position.ts';
export {
  CONFIG_EPOCH_MAX,
  FENCE_CONFIG,
  fenceConfigCall,
  readConfigVersion,
  readFenceConfig,
  type ConfigChange,
  type ConfigMessage,
  type FenceOutcome,
} from './fence-config.ts';
export { PURGE_TOMBSTONE, purgeTombstoneCall } from './purge-tombstone.ts';
export type { Script, ScriptCall } from './script.ts';
export { decodeName, encodeName } from './name.ts';
export { formatSeconds, parseSeconds, SECONDS_MAX } from './seconds.ts';
export { SLOT_COUNT, slotOf } from './slot.ts';
export {
  readWritePages,
  WRITE_PAGES,
  writePagesCall,
  type HostPages,
  type WritePagesOutcome,
} from './write-pages.ts';
