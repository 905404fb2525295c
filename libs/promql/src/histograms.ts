/** Native histograms without the evaluator, for ringwatch's own packages. It carries no promise. */
export { addHistograms, scaleHistogram } from './histogram/arithmetic.ts';
export { listBuckets, type Bucket } from './histogram/bounds.ts';
export {
  CUSTOM_SCHEMA,
  NO_BUCKETS,
  SCHEMA_MAX,
  SCHEMA_MIN,
  type Buckets,
  type Histogram,
} from './histogram/histogram.ts';
export { reduceResolution } from './histogram/resolution.ts';
