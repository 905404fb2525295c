export { ClientCounts } from './admission/client-counts.ts';
export { countIn } from './admission/count-in.ts';
export { QueryAdmission } from './admission/query-admission.ts';
export { StreamSlots } from './admission/stream-slots.ts';
export {
  overviewResponse,
  silenceBody,
  silenceResponse,
  silencesResponse,
  testBody,
  testResponse,
  type SilenceBody,
  type SilenceResponse,
  deliveriesResponse,
  historyQuery,
  historyResponse,
  type HistoryQuery,
  pastAlertQuery,
  pastAlertResponse,
  type PastAlertQuery,
} from './alerts/alert-schemas.ts';
export { readAlertHistory } from './alerts/alert-history.ts';
export { DeliveriesApi } from './alerts/deliveries-api.ts';
export { PastAlerts, type RuleDocuments } from './alerts/past-alerts.ts';
export { previewAlert, type QueryRange } from './alerts/preview-alert.ts';
export {
  previewBody,
  previewResponse,
  type PreviewBody,
  type PreviewResponse,
} from './alerts/preview-schemas.ts';
export { RulesApi } from './alerts/rules-api.ts';
export { SilencesApi, type NamedCaller } from './alerts/silences-api.ts';
export {
  batchKindsOf,
  prepareQuery,
  promqlKind,
  typedKind,
  type Batchable,
  type Prepare,
  type RunQuery,
  type TypedQuery,
} from './batch-query.ts';
export { brokerFault, brokerTrouble } from './broker-fault.ts';
export { cacheParameters, explain } from './cache/cache-parameters.ts';
export { QueryCache } from './cache/query-cache.ts';
export { Parameters } from './parameters.ts';
export {
  API_PREFIX,
  ENDPOINTS,
  PROMETHEUS_ROOT,
  type Endpoint,
  type ParameterName,
} from './prometheus/endpoints.ts';
export { ExportApi, type ExportResponse } from './prometheus/export-api.ts';
export { PrometheusApi, type UncachedRequest } from './prometheus/prometheus-api.ts';
export { StatusApi } from './prometheus/status-api.ts';
export { NDJSON_TYPE, writeLines } from './stream/report-lines.ts';
export { ResponseWriter } from './stream/response-writer.ts';
export { streamedReport, streamEnd, streamQuery, streamRequestOf } from './stream/stream-schemas.ts';
export { checkQuery } from './typed/check-query.ts';
export type { QueryBrokers } from './typed/queries.ts';
export { FleetView } from './views/fleet-view.ts';
export { FleetViews } from './views/fleet-views.ts';
export { AdminApi, deletionPreview, type DeletionRequest } from './prometheus/admin-api.ts';
