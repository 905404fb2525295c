export { matchesPattern } from '../discovery/file-pattern.ts';
export { inspectTargetFile } from '../discovery/inspect-target-file.ts';
export type { Discovery } from '../target.ts';
export { discoverAlertmanagers, type FoundAlertmanagers } from './alertmanager-discovery.ts';
export { ConfigReloader } from './config-reloader.ts';
export { expandFiles } from './expand-files.ts';
export {
  checkAccepted,
  externalLabelsOf,
  formatFinding,
  loadAlertingConfig,
  loadPrometheusConfig,
  suggestSkipping,
  toSkippedFile,
  type PrometheusConfig,
} from './prometheus-config.ts';
export { readHttp, readTls } from './read-http.ts';
export { Section, type ConfigSource, type Finding } from './section.ts';
