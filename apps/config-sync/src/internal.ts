/** For `apps/single`, which runs this app in a shared process. */
export { configSyncConfig } from './config.ts';
export { startConfigSync } from './start-config-sync.ts';
