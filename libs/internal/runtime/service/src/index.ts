export {
  startProcess,
  runService,
  EXIT_UNAVAILABLE,
  logListening,
  type ServiceProcess,
  type StartProcessOptions,
} from './start-process.ts';
export { Access, IN_CONFIGURATION, RIGHTS_CHANGED, type AccessOptions } from './access.ts';
export { Clients } from './clients.ts';
export { Sessions } from './sessions.ts';
export type { Https } from './https.ts';
export { widenWindows } from './widen-windows.ts';
export { sortByUtilization, publishLimitUses, type LimitUse } from './limit-uses.ts';
export { preferMemory, preferSpeed, releaseStartMemory } from './v8-memory.ts';
export { hostRefusal } from './host-guard.ts';
export { isLocalPeer, isNetwork, peerOf, TrustedProxies, type PeerSocket } from './client-address.ts';
export { CONNECTIONS_MAX, Connections, SERVER_OPTIONS, type ConnectionsOptions } from './connections.ts';
export { answerClientError } from './client-error.ts';
export {
  loadConfig,
  parseConfig,
  redactConfig,
  EXIT_CONFIG,
  type LoadConfigOptions,
  type ConfigOutcome,
} from './config/load-config.ts';
export {
  commonFields,
  consulTokenFields,
  parsedField,
  portField,
  urlsField,
  durationMsField,
  LOG_LEVELS,
} from './config/common-fields.ts';
export {
  describeConfig,
  type ConfigField,
  type ConfigSchema,
  type FieldKind,
} from './config/config-field.ts';
export {
  createLogger,
  FLUSH_MAX_MS,
  LOG_BUFFER_BYTES_MAX,
  type CreateLoggerOptions,
  type ProcessLogger,
} from './create-logger.ts';
export { Lifecycle, STAGES, type LifecycleOptions, type Stage } from './lifecycle.ts';
export { consulLoginOf, type ConsulLogin } from './consul-login.ts';
export { healthOf, registrationOf } from './registration.ts';
export { formatHostPort, isLoopback } from '@ringwatch/kernel/internal/address';
export { reachableAddress } from '@ringwatch/kernel/internal/reachable-address';
export { Readiness, type Check, type CheckState, type ReadinessReport } from './readiness.ts';
export { Metrics, LATENCY_BUCKETS_SECONDS, type MetricsOptions } from './metrics.ts';
export {
  HealthServer,
  answerHealth,
  HEALTH_PATHS,
  type HealthAnswer,
  type HealthPath,
  type HealthSources,
} from './health-server.ts';
export {
  faultToGrpc,
  faultToProblem,
  faultOfHttpStatus,
  httpStatusOf,
  isInternal,
  REASON_METADATA,
  RETRY_AFTER_METADATA,
  type Problem,
  type ProblemAnswer,
} from './fault-mapping.ts';
export { urlField, authorityOf, nearestFirst } from './legacy/deprecated.ts';
