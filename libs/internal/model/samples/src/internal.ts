/** For ringwatch's own packages. This entry point carries no compatibility promise. */
export {
  mayBeReportJob,
  namesMachine,
  ownerOfSeries,
  REPORT_JOB,
  REPORT_JOBS,
  SYSTEM_JOB,
} from './series-host.ts';
export { isShortenedHost } from './shorten-host.ts';
export { labelLookupOf, withoutLabel } from './key-label.ts';
export { decodePage, encodePage, firstAfter, VerifiedPage, withPageLifetime } from './pages/page.ts';
export { firstMsFrom, inTimeOrder, samplesWithin } from './sample-series.ts';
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
  expandSamples,
  groupSamples,
  listSamples,
  splitListed,
  type ListedBatch,
  type ListedSamples,
} from './key-lists/listed-samples.ts';
export { decodeListedBatch, encodeListedBatch } from './key-lists/listed-wire.ts';
export { DELTA, TEMPORALITY_LABEL } from './deltas.ts';
export {
  DEFAULT_HISTOGRAM_LIMITS,
  fitHistogram,
  HistogramWriter,
  type HistogramLimits,
} from './histograms/histogram-writer.ts';
export type { RequestHistograms } from './sample-request.ts';
export { joinParts, type JoinedSamples, type PartSeries } from './histograms/join-parts.ts';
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
