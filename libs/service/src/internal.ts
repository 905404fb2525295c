/** For ringwatch's own packages. This entry point carries no compatibility promise. */
export { BUILD, describeBuild, type Build } from './build.ts';
export { configFileFields, readConfigFile } from './config/config-file.ts';
export { unknownVariableWarnings } from './config/unknown-variables.ts';
export { publishCacheUsage } from './cache-metrics.ts';
export { externalOf, notificationConfig, publishNotifier, type NotificationConfig } from './notifications.ts';
export { hostPortField } from './config/common-fields.ts';
export { selfReportFields } from './self-reports/self-report-fields.ts';
export { staleAccessFields } from './config/stale-access-fields.ts';
export { configSyncFields } from './config/config-sync-fields.ts';
export { processNameOf, startSelfReports } from './self-reports/self-reporter.ts';
export { observeConsul, publishConfigCopy, publishConnection } from './connection-metrics.ts';
export { durationHistogram, publishDurations } from './duration-metrics.ts';
export type { OidcGrant } from '@ringwatch/access/internal';
export { respondToExchange, SignOutExchange, type SignOutMessage } from './sign-out-exchange.ts';
export { governHeaps } from './heap-governor.ts';
export { watchShrinking } from './shrink-watch.ts';
export { releaseMemory } from './v8-memory.ts';
export { discoveryVariables } from './config/discovery-variables.ts';
