export { decodeLabels, encodeLabels, sameLabels, type Labels } from './labels.ts';
export { packValues, sameReport, toPlain, valueAt, type PlainReport, type Report } from './report.ts';
export { DEFAULT_LIMITS, LIMITS_CEILING, SCHEMA_BYTES_MAX, type Limits } from './limits.ts';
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
export { JsonReportDecoder, jsonShapeFault, reportOf } from './json-codec.ts';
export { encodeJsonReport } from './write-json.ts';
export { columnsSchemaHash, decodeColumns, encodeColumns } from './columns-codec.ts';
export {
  reportsOfResponse,
  fromWire,
  resolveSchemas,
  toWire,
  wirePages,
  PAGE_BYTES_MAX,
  type WireReport,
  type WireReports,
  type WireSchema,
} from './wire.ts';
export { counterIncrease, counterLevel, increaseBetween } from './counter.ts';
export { DIGITS_MAX, roundToDigits } from './round.ts';
export { MetricSelection } from './select.ts';
export { timeUnitFault } from './time-unit.ts';
export {
  Block,
  BLOCK_HEADER_BYTES,
  BLOCK_VERSION,
  readLabels,
  RECORD_HEADER_BYTES,
  type BlockSchema,
} from './block/block.ts';
export { checkRecords, RecordCheck, recordFault } from './block/check-block.ts';
export {
  gatherBlock,
  selectedBytes,
  selectRecords,
  type GatherOptions,
  type Selection,
} from './block/gather-block.ts';
export { decodeBlock } from './block/decode-block.ts';
export { encodeBlock, type KnowsSchema } from './block/write-block.ts';
export { ReportAggregator, type AggregateOptions, type StepSamples } from './legacy/aggregate-reports.ts';
export { isAggregation, type AggregationName } from './aggregations/aggregation-names.ts';
export { Chunk, chunkSchemaHash, splitChunks } from './chunk/chunk.ts';
export { openChunk, unpackReports, type UnpackOptions } from './chunk/unpack-chunk.ts';
export { encodeChunk, encodeChunkTable } from './chunk/write-chunk.ts';
export { cellsOf, rowsMaxOf, tabulate, type ChunkTable } from './chunk/chunk-table.ts';
export { justAfter, justBefore } from './neighbour-times.ts';
export { increaseFrom, increaseOf } from './summary/counter-stats.ts';
export {
  countersOf,
  joinStats,
  joinSummaries,
  STATS,
  summaryOf,
  type Summary,
  type SummarisedHosts,
  type SummarisedHour,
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
  type HourTable,
  type HostSummary,
  type Directory,
  type HostTable,
  type WindowValues,
} from './summary/summary-values.ts';
export {
  mergeTotals,
  summarisedAs,
  COMBINERS,
  combineSeries,
  type StepTotal,
  type Combiner,
} from './aggregations/series-totals.ts';
export { SeriesTotals, type SeriesSpan, type SeriesTotalsOptions } from './legacy/series-totals.ts';
export { packResponse, unpackResponse, type PackedResponse } from './chunk/packed-response.ts';
export {
  askedSeriesKey,
  answeredReports,
  packAnswer,
  unpackAnswer,
  type PackedAnswer,
  TOGETHER,
  type Together,
  togetherOf,
  joinTotals,
  countedOf,
  countedFrom,
  type SeriesPlace,
} from './legacy/deprecated.ts';
