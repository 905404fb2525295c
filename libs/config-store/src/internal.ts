/** For ringwatch's own packages. This entry point carries no compatibility promise. */
export { CONFIG_SYNC_SERVICE, ConfigSyncFinder, configSyncMeta } from './consumers/config-sync-finder.ts';
export { consumerSchema, ConsumerTable, type Consumer } from './consumers/consumer-table.ts';
export { familyOfId } from './consumers/version-report.ts';
export { reportVersions } from './consumers/version-reporter.ts';
export { pageOfDocuments } from './consumers/document-page.ts';
export { checkKey } from './families.ts';
