export { ConfigReloader } from './config-reloader.ts';
export {
  alertmanagerUrlOf,
  checkAccepted,
  externalLabelsOf,
  formatFinding,
  loadPrometheusConfig,
  type PrometheusConfig,
} from './prometheus-config.ts';
export type { Finding } from './section.ts';
