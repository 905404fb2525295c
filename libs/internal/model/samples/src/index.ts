export type { MetricMetadata } from './metric-metadata.ts';
export { HostSamples, SampleBatch } from './sample-batch.ts';
export {
  keyTooLongFault,
  RequestBudget,
  SAMPLE_KEY_BYTES_MAX,
  type SampleRequest,
  type UnsupportedKind,
} from './sample-request.ts';
export { addSampleLine, hostOfKey, isSampleLine, toSampleLines, type SampleLine } from './sample-line.ts';
export { inTimeOrder, mergeSeries, type HostSeries, type SampleSeries } from './sample-series.ts';
export type { PageRange, SampleCounts, StoredPage, StoredPages } from './sample-store.ts';
export { hasHostName, hostOfSeries, isPseudoHost, type LabelLookup } from './series-host.ts';
export { decodeSampleBatch, encodeSampleBatch } from './sample-wire.ts';
export { splitSamples, type SamplePortion } from './split-samples.ts';
export { MemoryPages } from './pages/memory-pages.ts';
export { describePage, readPage, type EncodedPage } from './pages/page.ts';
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
