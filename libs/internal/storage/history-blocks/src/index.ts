export type { BucketAddress, BucketMap, S3Address } from './bucket/bucket-address.ts';
export { BucketSet } from './bucket/bucket-set.ts';
export type { Bucket, StoredObject } from './bucket/bucket.ts';
export { FolderBucket, PARTIAL_SUFFIX } from './bucket/folder-bucket.ts';
export { openBucket } from './bucket/open-bucket.ts';
export { runBlockJob, writeBlock, type BlockJob, type JobResult } from './build/jobs.ts';
export type { StoredWindow } from './build/window-series.ts';
export { blockViewOf, settledUntilMs, type BlockView, type WithBlocks } from './catalogue/block-view.ts';
export {
  addTombstones,
  toLiveBlock,
  withLifetime,
  type Catalogue,
  type CatalogueChange,
  type LiveBlock,
} from './catalogue/catalogue.ts';
export {
  blocksSharingHours,
  expiresAtMs,
  isRemovable,
  planMerge,
  planMinutes,
  planRollUp,
  totalBytes,
  type CompactionState,
} from './catalogue/compaction-plan.ts';
export { planEviction, type Eviction } from './catalogue/eviction-plan.ts';
export {
  createLostBlock,
  encodeCatalogue,
  LocalCatalogue,
  readCatalogue,
  rebuildCatalogue,
} from './catalogue/local-catalogue.ts';
export {
  createBlockName,
  parseBlockName,
  type BlockInfo,
  type Resolution,
  type Segment,
  type SpanMs,
} from './format/block-index.ts';
export {
  deleteBlock,
  minuteBlockOf,
  minuteNameOf,
  ownerNameOf,
  totalMinuteBytes,
} from './format/minute-blocks.ts';
export { toRollups, toSampleSeries, toSummaries } from './format/rollup-rows.ts';
export {
  ALL_TIME,
  columnOf,
  compareByHost,
  createSeriesId,
  pickRows,
  REPORTS_KEY,
  type BlockOrigin,
  type BlockSeries,
  type RangeSeconds,
  type SeriesId,
} from './format/series.ts';
export { BlockReader } from './read/block-reader.ts';
export {
  BlockScan,
  countRows,
  type FoundSeries,
  type ScannedSeries,
  type ScanOptions,
  type SeriesQuery,
} from './read/block-scan.ts';
export type { Condensing } from './read/condense-segments.ts';
export type { PageQuery } from './read/find-pages.ts';
export { alignRows, toReports, unitedSchemas } from './read/host-rows.ts';
export { toRollupPages } from './read/rollup-pages.ts';
export { bodyBytesOf, readWholeBlock } from './read/whole-block.ts';
export { tombstonesOf, type ReadableBlock, type Tombstone } from './read/tombstone.ts';
export { isCorruption, type ByteRange } from './format/part.ts';
export type { PrefetchBudget } from './read/slice-cache.ts';
export { WaitBudget } from './read/wait-budget.ts';
export { VERSIONING_WARNING } from './bucket/bucket.ts';
