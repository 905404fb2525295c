export { WINDOW_MS } from './chunk-store.ts';
export type { HeadSnapshot } from './head-snapshot.ts';
export { listValues } from './label-listing.ts';
export { Origin, PartitionHead } from './partition-head.ts';
export { SampleBuffer, type Samples, type TimeSpan } from './sample-buffer.ts';
export { Selector, type Steps } from './selector.ts';
