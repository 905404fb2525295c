export { mergeFrames } from './data/combine-frames.ts';
export {
  appearanceOf,
  boundsOf,
  styleFrames,
  thresholdsOf,
  type Bounds,
  type StyledField,
  type StyledFrame,
} from './data/field-style.ts';
export { findField, rowsOf, sortedRows, type Frame } from './data/frame.ts';
export { reduceCells, type Cell } from './data/reduce.ts';
export { framesOf, seriesText, type QueryData } from './data/query-frames.ts';
export { concatSeries, refreshRange, type LoadedRange } from './data/range-refresh.ts';
export { missingReadingOf, readingsOf, type Reading } from './data/readings.ts';
export { transformFrames } from './data/transform.ts';
export { unitScaleOf, type UnitScale } from './data/units.ts';
export { readDashboardFile, type ConvertedDashboard, type DashboardFile } from './files/dashboard-file.ts';
export { mayHoldDashboards } from './files/manifests.ts';
export { appendPanel, placePanels, repeatFor, type Box, type PlacedPanel } from './layout.ts';
export {
  FILE_BYTES_MAX,
  GRID_COLUMNS,
  OPTIONS_MAX,
  PANEL_HEIGHT_MAX,
  QUERY_SERIES_MAX,
  REPEATS_MAX,
} from './limits.ts';
export { compileAlertFilter } from './alert-filter.ts';
export { expandLink, type ExpandedLink, type LinkContext } from './links.ts';
export type { Dashboard, Link, Panel, PanelQuery, Row, Style, TagLink, Variable } from './schema.ts';
export { findByGrafanaPath, rankTags, searchDashboards, type ListedDashboard } from './search.ts';
export {
  interpolateQuery,
  interpolateText,
  referencesOf,
  undefinedVariable,
  type Scope,
} from './variables/interpolate.ts';
export { DEFAULT_SCRAPE_SECONDS, secondsOf, withMacros, type Timing } from './variables/macros.ts';
export { listingLimitOf } from './variables/options.ts';
export { dependenciesOf, resolveVariables, scopeOf, type ResolvedVariable } from './variables/resolve.ts';
export { ALL, COLOURS, keyOfTitle, PANEL_TYPES, REDUCERS, type Reducer } from './vocabulary.ts';
export { buildJobDashboard, INSTANCE_VARIABLE } from './jobs/job-dashboard.ts';
export { discoverJob, type JobLister } from './jobs/job-profile.ts';
export { headlineFigures, type Figure } from './jobs/job-queries.ts';
export { filterSamples, hasHistograms, hasSamples } from './data/result-series.ts';
export { hostFilters } from './pages/host-filters.ts';
export { findMetricKinds, type KindProbe, type MetricKinds } from './pages/metric-kinds.ts';
export { summariseOverview, TAIL_QUANTILES, type OverviewLines } from './pages/overview-lines.ts';
export {
  INSTANT_STEP_MAX_SECONDS,
  LARGE_HOSTS,
  overviewRequest,
  planOverview,
  type OverviewPlan,
} from './pages/overview-query.ts';
export {
  alignSteps,
  omitsDownAt,
  rateWindow,
  stepFor,
  type RangeRequest,
  type Steps,
} from './pages/steps.ts';
export {
  historyStep,
  metricNameOf,
  planTop,
  rankingRequests,
  type TopFunction,
  type TopPlan,
  type TopSource,
} from './pages/top-requests.ts';
