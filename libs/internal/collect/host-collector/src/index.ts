export { isBaseSeries } from './extra/base-metrics.ts';
export { OPTIONAL_SOURCES } from './extra/slow-sources.ts';
export { HostCollector } from './host-collector.ts';
export { ReportBuilder } from './report-builder.ts';
