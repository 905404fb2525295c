/** For ringwatch's own packages. This entry point carries no compatibility promise. */
export { reportOf } from './report-of.ts';
export {
  decodeRollupRecord,
  encodeRollupRecord,
  rollupRecordFromJson,
  rollupRecordToJson,
  type JsonRollupRecord,
  type RollupRecord,
} from './summary/rollup-record.ts';
export { isCanonicalSchema, upgradeMetrics, upgradeReport, upgradeSeriesKey } from './legacy/legacy-keys.ts';
export type { BlockHint, BlockMark, ChunkRange, StoredChunks, WindowCache } from './chunk/stored-chunks.ts';
export { ByteReader } from './chunk/byte-reader.ts';
export { ByteWriter } from './chunk/byte-writer.ts';
export { chunkSchemaHashes, chunkBytes, declaredRows, haveSameSchema, OWN_COLUMNS } from './chunk/chunk.ts';
export { SAMPLES_MAX } from './chunk/chunk-table.ts';
export { ROWS_MAX } from './chunk/column-format.ts';
export { SeriesSelector } from './series-selector.ts';
export type { Aggregation } from './aggregations/aggregation.ts';
export { AGGREGATIONS } from './aggregations/aggregation-names.ts';
export { Sum } from './sum.ts';
export { hasControls, preview, removeControls } from './plain-text.ts';
export { fillReport } from './fill-report.ts';
export { summariseValues, uniteHours } from './summary/summary.ts';
export { createRowRollup, readRow, unscaledCount } from './summary/summary-row.ts';
export { causeOfGap, GAP_CAUSES, isRetentionGap, type GapCause } from './gap-cause.ts';
export { readColumn } from './chunk/read-column.ts';
export { writeColumn } from './chunk/write-column.ts';
export {
  ALIASES_OFF_METRIC,
  EXPORTER_ALIASES,
  KERNEL_FIELDS,
  type ExporterAlias,
} from './exporter-aliases.ts';
export {
  addGaugeValue,
  addImportedSample,
  addRollup,
  levelOf,
  MANY_FALLS,
  rollupOfSample,
  roundSums,
  type Rollup,
} from './summary/rollup.ts';
export { declaredLifetime, LIFETIME_HEADER_BYTES, withChunkLifetime } from './chunk/chunk-lifetime.ts';
export { readSharedLabels } from './block/shared-labels.ts';
export { KeyPool } from './key-pool.ts';
export { SOURCE_BY_METRIC, SOURCE_COMPLETE_KEYS, SOURCE_COMPLETE_METRIC } from './complete-sources.ts';
