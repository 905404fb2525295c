/** Native histograms without the evaluator, for ringwatch's own packages. It carries no promise. */
export {
  CUSTOM_SCHEMA,
  NO_BUCKETS,
  SCHEMA_MAX,
  SCHEMA_MIN,
  type Buckets,
  type Histogram,
} from './histogram/histogram.ts';
export { reduceResolution } from './histogram/resolution.ts';
