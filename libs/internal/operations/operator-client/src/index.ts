export {
  BackupRoutes,
  retentionOf,
  type BackupSilence,
  type HostRollups,
  type Retention,
  type SystemDescription,
} from './api/backup-routes.ts';
export {
  BrokerApi,
  Failure,
  readTokenFile,
  type GlobalFlags,
  type HostStorage,
  type Recovery,
  type Status,
  type MovePlan,
} from './api/broker-api.ts';
export {
  ConfigApi,
  describeUnknownFamily,
  idOf,
  isFamily,
  parseId,
  REFILL_REMEDY,
  type ApplyResponse,
  type Change,
  type Consumer,
  type Document,
  type DocumentId,
  type HistoryRecord,
  type Listing,
  type Plan,
  type StoreStatus,
  type SyncStatus,
  type WriteFlags,
  type WriteResponse,
} from './api/config-api.ts';
export { ElectionWait } from './api/election-wait.ts';
export { EXIT } from './api/exit-codes.ts';
export {
  CONFIG_SYNC_REMEDY,
  configSyncOf,
  findConfigSync,
  isThisMachine,
  type ConfigSyncFlags,
} from './api/find-config-sync.ts';
export { tryParseJson } from './api/http-request.ts';
export { retryQuery, retryRead } from './api/retry-query.ts';
export {
  estimateBroker,
  estimateRedis,
  formatRedisNeeds,
  formatBrokerNeeds,
  overloadWarning,
} from './broker-needs.ts';
export { formatBytes } from './text/format-bytes.ts';
export { plural } from './text/plural.ts';
export {
  formatBar,
  logProgress,
  pauseProgress,
  showProgress,
  startProgress,
  throttleProgress,
} from './text/progress.ts';
export { shortId } from './text/short-id.ts';
export { asLines, dataForOutput, escapeWrites, tableCell } from './text/terminal.ts';
export { unixSeconds } from './text/unix-seconds.ts';
export { markRestoreFinished, markRestoreUnfinished, readUnfinishedRestore } from './restore-marker.ts';
