export { moveHost, type MovedHost } from './redis/move-host.ts';
export type { MovedStore, MoveHostOptions } from './redis/move-options.ts';
export { STORE_KINDS, type MetricsStore, type StoreIdentity, type WriteOptions } from './metrics-store.ts';
export { readHosts, type HostPage } from './read-hosts.ts';
export { RedisHistory } from './redis/redis-history.ts';
export { RedisLink } from './redis/redis-link.ts';
export { RedisSchemas } from './redis/redis-schemas.ts';
export { RedisStore } from './redis/redis-store.ts';
export { EmbeddedStore } from './embedded/embedded-store.ts';
export type { EmbeddedStoreOptions } from './embedded/embedded-store-options.ts';
export { MemoryStore } from './memory-store.ts';
export { auditRedis, type RedisAudit } from './redis/redis-audit.ts';
export type { CodecName } from './redis/report-codec.ts';
export { Summaries, type SummariesOptions } from './summaries/summaries.ts';
export type { SummaryRead, SummaryWrite, SummaryKey, SummaryValues } from './summaries/summary-values.ts';
export { EmbeddedPartitions, spareBytesIn } from './embedded/embedded-partitions.ts';
export {
  digestOf,
  HistoryPieces,
  pieceBytes,
  type Piece,
  type PieceBatch,
  type PieceKey,
} from './embedded/history-pieces.ts';
export { importPartitions } from './embedded/import-partitions.ts';
export { checkLmdbFile } from './embedded/lmdb-file.ts';
export { hasRawReports } from './embedded/raw-reports.ts';
export { storageClusterUrl } from './policy/configured-store.ts';
export type { FormerCluster } from './policy/ports.ts';
export { ReadFailureLog } from './policy/read-failure-log.ts';
export { StorageClusters, type ClusterServers } from './policy/storage-clusters.ts';
export {
  adoptMarks,
  rollupStoreOf,
  targetOf,
  withSummaries,
  WRITES_MAX,
  type SummarisedStore,
  type TargetScope,
} from './policy/store-target.ts';
export type { EmbeddedDatabase } from './embedded/embedded-database.ts';
export type { RetentionState } from './embedded/retention-state.ts';
export type { StoreParts } from './embedded/store-parts.ts';
export type { WindowTables } from './embedded/window-tables.ts';
export { estimateRetention, type EffectiveRetention } from './policy/effective-retention.ts';
export { clampEviction, misdatedFromMs, recordEviction } from './embedded/eviction.ts';
export { compact } from './embedded/store-compaction.ts';
export { packReports } from './packed-reports.ts';
export { KeyCheck, KEYED_TABLES, type KeyedTable } from './embedded/key-check.ts';
export { dropUnreadable } from './embedded/drop-unreadable.ts';
export { deleteEmbeddedSeries } from './deletion/embedded-step.ts';
export { SettledWindows, type SettledWindow } from './redis/settled-windows.ts';
export { EmbeddedLifetimes } from './retention/embedded-lifetimes.ts';
export { isStoreFull, type RetainedSpan, type StoredLifetimes } from './retention/stored-lifetimes.ts';
export { canSeal, checkFitness, compareDestination } from './redis/redis-fitness.ts';
export { listRedisWarnings } from './redis/redis-warnings.ts';
export type { PrimaryFacts } from '@ringwatch/redis-client';
export { MemoryTrend, type MemoryForecast } from './redis/memory-trend.ts';
export { SourceDeletions } from './redis/source-deletions.ts';
