export { importHistory, type ImportPosition, type ImportProgress } from './import-history.ts';
export { ImportWriter, type ImportTarget } from './import-writer.ts';
export { PrometheusSource } from './prometheus-source.ts';
export { findPairStartMs, scrapingStartMs, type PairMember, type StepsOf } from './live-start.ts';
export { describeOutdatedMatchers } from './bound-matchers.ts';
