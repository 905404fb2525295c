export { decodeLabels, encodeLabels, sameLabels, type Labels } from './labels.ts';
export { packValues, sameReport, toPlain, valueAt, type PlainReport, type Report } from './report.ts';
export { DEFAULT_LIMITS, LIMITS_CEILING, type Limits } from './limits.ts';
export {
  queriedSeriesKey,
  bareSeriesKey,
  canonicalSeriesKey,
  formatSeriesKey,
  isCounter,
  metricName,
  parseSeriesKey,
  type SeriesKey,
} from './series-key.ts';
export {
  checkSchemaKeys,
  keyBytesOf,
  SCHEMA_HASH_BYTES,
  schemaHash,
  schemaOf,
  SchemaTable,
  type Schema,
} from './schema.ts';
export { checkHostId, checkLabels, validateReport } from './validate.ts';
export { JsonReportDecoder, reportOf } from './json-codec.ts';
export { encodeJsonReport } from './write-json.ts';
export { columnsSchemaHash, decodeColumns, encodeColumns } from './columns-codec.ts';
export {
  reportsOfResponse,
  fromWire,
  resolveSchemas,
  toWire,
  wirePages,
  PAGE_BYTES_MAX,
  type WireReports,
} from './wire.ts';
export { increaseBetween } from './counter.ts';
export { DIGITS_MAX, roundToDigits } from './round.ts';
export { MetricSelection } from './select.ts';
export { timeUnitFault } from './time-unit.ts';
export {
  Block,
  BLOCK_HEADER_BYTES,
  readLabels,
  RECORD_HEADER_BYTES,
  type BlockSchema,
} from './block/block.ts';
export { checkRecords, RecordCheck, recordFault } from './block/check-block.ts';
export {
  gatherBlock,
  joinBlocks,
  selectedBytes,
  selectRecords,
  type GatherOptions,
  type Selection,
} from './block/gather-block.ts';
export { decodeBlock } from './block/decode-block.ts';
export { encodeBlock, type KnowsSchema } from './block/write-block.ts';
export {
  AGGREGATIONS,
  COMBINERS,
  isAggregation,
  summarisedAs,
  type AggregationName,
  type Combiner,
} from './aggregations/aggregation-names.ts';
export {
  Chunk,
  chunkBytes,
  chunkSchemaHash,
  chunkSchemaHashes,
  declaredRows,
  haveSameSchema,
  OWN_COLUMNS,
  splitChunks,
} from './chunk/chunk.ts';
export { openChunk, unpackReports, type UnpackOptions } from './chunk/unpack-chunk.ts';
export { encodeChunk, encodeChunkTable } from './chunk/write-chunk.ts';
export { cellsOf, rowsMaxOf, SAMPLES_MAX, tabulate, type ChunkTable } from './chunk/chunk-table.ts';
export { justAfter, justBefore } from './neighbour-times.ts';
export {
  countersOf,
  joinStats,
  joinSummaries,
  STATS,
  summariseValues,
  summaryOf,
  uniteHours,
  type SummarisedHosts,
  type SummarisedHour,
  type Summary,
} from './summary/summary.ts';
export { TableHead, type SeriesLocation } from './summary/summary-table.ts';
export {
  decodeDay,
  decodeDirectory,
  encodeDay,
  encodeWindow,
  hoursOf,
  summaryHead,
  type Hours,
  type HostSummary,
  type Directory,
  type HostTable,
} from './summary/summary-values.ts';
export { packResponse, unpackResponse } from './chunk/packed-response.ts';
export {
  decodeRollupRecord,
  encodeRollupRecord,
  rollupRecordFromJson,
  rollupRecordToJson,
  type JsonRollupRecord,
  type RollupRecord,
} from './summary/rollup-record.ts';
export { isCanonicalSchema, upgradeMetrics, upgradeReport, upgradeSeriesKey } from './key-upgrade.ts';
export type { BlockHint, BlockMark, ChunkRange, StoredChunks, WindowCache } from './chunk/stored-chunks.ts';
export { ByteReader } from './chunk/byte-reader.ts';
export { ByteWriter } from './chunk/byte-writer.ts';
export { ROWS_MAX } from './chunk/column-format.ts';
export { SeriesSelector } from './series-selector.ts';
export type { Aggregation } from './aggregations/aggregation.ts';
export { Sum } from './sum.ts';
export { hasControls, preview, removeControls } from './plain-text.ts';
export { fillReport } from './fill-report.ts';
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
