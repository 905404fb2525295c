export { Endpoints } from './endpoints.ts';
export {
  describeRunningSystem,
  folderRefusal,
  hasCluster,
  migrationRefusal,
  readBrokerId,
  readsEmbedded,
} from './folder/data-folder.ts';
export { checkUnsavedReceivers, describeForgotten, readLastStart } from './folder/last-start.ts';
export { recordStart } from './folder/record-start.ts';
export {
  adoptRecoveryKey,
  describeUnexportedKey,
  exportRecoveryKey,
  markRecoveryKeyUsed,
  openRecoveryKey,
  readKeyState,
  readRecoveryKey,
  recoveryKeyIn,
  type RecoveryKey,
} from './folder/recovery-key.ts';
export {
  findDistrust,
  readRunningRecord,
  writeRunningRecord,
  type RunningRecord,
} from './folder/running-record.ts';
export { findServerFolder } from './folder/server-folder.ts';
export { recordSingle } from './folder/single-marker.ts';
export { checkRestore } from './folder/unfinished-restore.ts';
export { createWatchedFiles, receiversFileIn, targetsFileIn } from './folder/watched-files.ts';
export { formatAdvertise } from './listen/listen-option.ts';
export { recoverListenFlags } from './listen/former-listen.ts';
export { readListenRecord } from './listen/listen-record.ts';
export { getJson, type GetJson } from './local-json.ts';
export { standardBrokerPorts } from './ports.ts';
export { findOperatorFlags } from './local-access.ts';
export { prepareSystem, recordListeners } from './prepare-system.ts';
export { mainOf, type App } from './processes/app-bundles.ts';
export { FIRST_LOG_FD } from './processes/app-process.ts';
export { awaitLeaders } from './processes/await-leaders.ts';
export { Supervisor } from './processes/supervisor.ts';
export { hasReceivers, inheritedVariables, planSystem, type PlannedApp } from './processes/system-plan.ts';
export { checkCopy } from './folder/copied-folder.ts';
export { checkServers } from './servers/check-servers.ts';
export { describeConversion } from './services/services-option.ts';
export { SERVICES_MODES } from './services/services-state.ts';
export { describeTakenSettings } from './settings/save-settings.ts';
export { readSettings } from './settings/settings-file.ts';
export { START_OPTIONS } from './start-flags.ts';
export { parseStartOptions, type StartOptions } from './start-options.ts';
export { announce } from './summary/announce.ts';
export { formatUnit, installUnit, planService } from './systemd-service.ts';
