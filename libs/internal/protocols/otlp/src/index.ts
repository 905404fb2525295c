export { OTLP_LIMITS } from './limits.ts';
export type { ExportRequest } from './messages.ts';
export { withRefusalFields, type ExportResponse } from './response.ts';
export { translate } from './translate.ts';
export { encodingOf, METRICS_SERVICE, otlpDefinition } from './transports.ts';
export type { SeriesRange } from './concurrent-writers.ts';
export type { SampleSelection } from './start-zeros.ts';
export { OtlpReceiver } from './receiver.ts';
