export type { MetricMetadata } from './metric-metadata.ts';
export { HostSamples, SampleBatch } from './sample-batch.ts';
export {
  keyTooLongFault,
  RequestBudget,
  SAMPLE_KEY_BYTES_MAX,
  type RequestHistograms,
  type SampleRequest,
} from './sample-request.ts';
export { addSampleLine, hostOfKey, isSampleLine, toSampleLines, type SampleLine } from './sample-line.ts';
export {
  firstMsFrom,
  inTimeOrder,
  mergeSeries,
  samplesWithin,
  type HostSeries,
  type SampleSeries,
} from './sample-series.ts';
export type { PageRange, SampleCounts, StoredPage, StoredPages } from './sample-store.ts';
export {
  hasHostName,
  hostOfSeries,
  isPseudoHost,
  mayBeReportJob,
  namesMachine,
  ownerOfSeries,
  REPORT_JOB,
  REPORT_JOBS,
  SYSTEM_JOB,
  type LabelLookup,
} from './series-host.ts';
export { decodeSampleBatch, encodeSampleBatch } from './sample-wire.ts';
export { splitSamples, type SamplePortion } from './split-samples.ts';
export { MemoryPages } from './pages/memory-pages.ts';
export {
  decodePage,
  describePage,
  encodePage,
  firstAfter,
  readPage,
  VerifiedPage,
  withPageLifetime,
  type EncodedPage,
} from './pages/page.ts';
export type {
  ChangeOutcome,
  CommitChanges,
  PageBackend,
  ReplicaRead,
  SchemaRef,
  WindowChange,
  WindowRef,
} from './pages/page-backend.ts';
export { decodePageDirectory, decodePageSchema, expiryMsOf, type PageEntry } from './pages/page-directory.ts';
export { PageStore } from './pages/page-store.ts';
export { isShortenedHost } from './shorten-host.ts';
export { labelLookupOf, withoutLabel } from './key-label.ts';
export {
  appendSamples,
  DAY_MS,
  dayStartMs,
  HOUR_MS,
  hourStartMs,
  MANY_FALLS,
  mergeRollups,
  ROLLUP_RETENTION_MS,
  rollupOfSample,
  roundSums,
  type Rollup,
} from './rollups/rollup.ts';
export { RollupPage, RollupPageWriter } from './rollups/rollup-page.ts';
export { checkRollupKey, isPageRecord, pageOfRecord, recordOfPage } from './rollups/rollup-records.ts';
export { RollupStore, type SampleRollups } from './rollups/rollup-store.ts';
export { pagesByDay, RollupDay } from './rollups/rollup-day.ts';
export { HostAnchors } from './rollups/host-anchors.ts';
export { layOutPages } from './pages/page-layout.ts';
export { subtractSeries } from './pages/page-samples.ts';
export type { Draft, PageWindow } from './pages/page-window.ts';
export { BatchDecoder, type FindKey } from './key-lists/batch-decoder.ts';
export { listKeys, type KeyList, type ListSpan } from './key-lists/key-list.ts';
export {
  countListed,
  groupSamples,
  listSamples,
  splitListed,
  type ListedBatch,
  type ListedSamples,
} from './key-lists/listed-samples.ts';
export { decodeListedBatch, encodeListedBatch } from './key-lists/listed-wire.ts';
export { DELTA, isDeltaKey, TEMPORALITY_LABEL } from './deltas.ts';
export {
  DEFAULT_HISTOGRAM_LIMITS,
  fitHistogram,
  HistogramWriter,
  type HistogramLimits,
} from './histograms/histogram-writer.ts';
export { joinParts, type PartSeries } from './histograms/join-parts.ts';
export { isPartKey, LAYOUT_PART, parsePartKey, PART_LABEL, reservedLabelFault } from './histograms/parts.ts';
export { HistogramSeries, selectFloatKeys } from './histograms/histogram-series.ts';
export {
  copyCells,
  countHistograms,
  findCut,
  listHistograms,
  type CellRange,
} from './histograms/whole-samples.ts';
export { hasPartMatcher, PART_LABEL_PROBLEM, refusePartMatchers } from './histograms/part-matchers.ts';
export { splitHistogram } from './histograms/split-histogram.ts';
