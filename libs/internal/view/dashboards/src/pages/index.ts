/** The requests of the built-in pages. The pages send them, and benchmarks can replay them. */
export { filterSamples, hasHistograms, hasSamples } from '../data/result-series.ts';
export { hostFilters } from './host-filters.ts';
export { findMetricKinds, type KindProbe, type MetricKind, type MetricKinds } from './metric-kinds.ts';
export { summariseOverview, TAIL_QUANTILES, type OverviewLines } from './overview-lines.ts';
export {
  INSTANT_STEP_MAX_SECONDS,
  LARGE_HOSTS,
  overviewRequest,
  planOverview,
  type OverviewPlan,
  type OverviewScope,
} from './overview-query.ts';
export { alignSteps, rateWindow, stepFor, type RangeRequest, type Steps } from './steps.ts';
export {
  historyStep,
  metricNameOf,
  planTop,
  rankingRequests,
  type TopFunction,
  type TopPlan,
  type TopSource,
} from './top-requests.ts';
