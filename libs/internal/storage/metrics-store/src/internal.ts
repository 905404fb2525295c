/** For ringwatch's own packages. This entry point carries no compatibility promise. */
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
export { hasRawReports } from './embedded/legacy/raw-reports.ts';
export { storageClusterUrl } from './policy/configured-store.ts';
export type { FormerCluster } from './policy/ports.ts';
export { ReadFailureLog } from './policy/read-failure-log.ts';
export { StorageClusters } from './policy/storage-clusters.ts';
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
export { STORE_KINDS } from './metrics-store.ts';
export { packReports } from './packed-reports.ts';
export { KeyCheck, KEYED_TABLES, type KeyedTable } from './embedded/key-check.ts';
export { dropUnreadable } from './embedded/drop-unreadable.ts';
export { deleteEmbeddedSeries } from './deletion/embedded-step.ts';
export { SettledWindows, type SettledWindow } from './redis/settled-windows.ts';
export { EmbeddedLifetimes } from './retention/embedded-lifetimes.ts';
export { isStoreFull, type RetainedSpan, type StoredLifetimes } from './retention/stored-lifetimes.ts';
export { windowTarget } from './policy/window-target.ts';
export { checkDestination, type DestinationFinding, type PrimaryFacts } from './redis/destination-checks.ts';
export { SourceDeletions } from './redis/source-deletions.ts';
