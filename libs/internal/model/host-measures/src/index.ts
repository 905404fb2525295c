/** The measures of a machine for the agent and node exporter, and their PromQL. */
export {
  HOST_KEY,
  HOST_LABELS,
  IMPORTED,
  mergedByHost,
  REPLICA_LABELS,
  reportMatcher,
  withHostId,
  type HostFilter,
} from './host-identity.ts';
export { EXPORTER_MARKER, LAST_SCRAPE, SILENCE_MAX_SECONDS, TARGET_UP } from './liveness.ts';
export {
  alertExpr,
  availableExpr,
  measureExpr,
  omitDown,
  sourceExpr,
  type FleetOptions,
  type Select,
} from './measure-queries.ts';
export {
  customMeasure,
  findMeasure,
  IDLE_MODES,
  LOOPBACK_DEVICES,
  MEASURE_BY_ID,
  MEASURES,
  type Measure,
  type MeasureId,
  type MeasureMetrics,
  type Source,
  type SourceMetrics,
} from './measures.ts';
export { literalPattern, promqlName, promqlString, selectorOf } from './promql-text.ts';
export { availableShareExpr, usedShare } from './used-share.ts';
