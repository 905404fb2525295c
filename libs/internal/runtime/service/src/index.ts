export { logListening, refuseToRun, runService, startProcess, type ServiceProcess } from './start-process.ts';
export { Access, IN_CONFIGURATION, RIGHTS_CHANGED } from './access.ts';
export { Clients } from './clients.ts';
export { Sessions } from './sessions.ts';
export type { Https } from './https.ts';
export { widenWindows } from './widen-windows.ts';
export { sortByUtilization, publishLimitUses } from './limit-uses.ts';
export {
  enableCompilers,
  preferMemory,
  preferSpeed,
  releaseMemory,
  releaseStartMemory,
} from './v8-memory.ts';
export { hostRefusal } from './host-guard.ts';
export { isLocalPeer, isNetwork, peerOf, TrustedProxies } from './client-address.ts';
export { Connections, SERVER_OPTIONS, type ConnectionsOptions } from './connections.ts';
export { parseConfig, redactConfig } from './config/load-config.ts';
export {
  advertiseField,
  commonFields,
  consulTokenFields,
  durationMsField,
  hostPortField,
  parsedField,
  portField,
  urlsField,
} from './config/common-fields.ts';
export { describeConfig } from './config/config-field.ts';
export { createLogger, type ProcessLogger } from './create-logger.ts';
export { Lifecycle } from './lifecycle.ts';
export { consulLoginOf, type ConsulLogin } from './consul-login.ts';
export { healthOf, registrationOf } from './registration.ts';
export { formatHostPort, isLoopback } from '@ringwatch/kernel';
export { reachableAddress } from '@ringwatch/kernel/system';
export { Readiness, type Check } from './readiness.ts';
export { Metrics } from './metrics.ts';
export { HealthServer } from './health-server.ts';
export { faultToGrpc, faultToProblem, httpStatusOf, isInternal, type Problem } from './fault-mapping.ts';
export { BUILD, describeBuild, type Build } from './build.ts';
export { configFileFields, readConfigFile } from './config/config-file.ts';
export { APP_VARIABLES } from './config/app-variables.ts';
export { unknownVariableWarnings } from './config/unknown-variables.ts';
export { publishCacheUsage } from './cache-metrics.ts';
export { externalOf, notificationConfig, publishNotifier } from './notifications.ts';
export { selfReportFields } from './self-reports/self-report-fields.ts';
export { staleAccessFields } from './config/stale-access-fields.ts';
export { chooseConsulUrl, consulUrlField, HTTP_PORTS } from './config/consul-url.ts';
export { configSyncFields } from './config/config-sync-fields.ts';
export { formerListenFields, parseFormerListen } from './config/former-listen-fields.ts';
export { processNameOf, startSelfReports } from './self-reports/self-reporter.ts';
export { observeConsul, publishConfigCopy, publishConnection, readConnection } from './connection-metrics.ts';
export { durationHistogram, publishDurations } from './duration-metrics.ts';
export { respondToExchange, SignOutExchange, type SignOutMessage } from './sign-out-exchange.ts';
export { governHeaps } from './heap-governor.ts';
export { watchShrinking } from './shrink-watch.ts';
export { S3_CREDENTIAL_SOURCES, s3Variables } from './config/s3-variables.ts';
export { discoveryVariables } from './config/discovery-variables.ts';
export { readMemoryLimit } from './memory-limit.ts';
export { HOSTED_APPS_VARIABLE, takeHostedApps, type HostedApp } from './hosted-apps.ts';
export { SharedProcess } from './shared-process.ts';
export { framedChannels } from './framed/framed-channel.ts';
