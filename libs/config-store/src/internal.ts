/** For ringwatch's own packages. This entry point carries no compatibility promise. */
export { CONFIG_SYNC_SERVICE, ConfigSyncFinder, configSyncMeta } from './consumers/config-sync-finder.ts';
export { consumerSchema, ConsumerTable, type Consumer } from './consumers/consumer-table.ts';
export { familyOfId } from './consumers/version-report.ts';
export { reportVersions } from './consumers/version-reporter.ts';
export { pageOfDocuments } from './consumers/document-page.ts';
export { checkKey } from './families.ts';
export { idOf, type AuthorityState } from './document.ts';
export { Wakeup } from './wakeup.ts';
export { parseBkmonitorRoot } from './bkmonitor/formats.ts';
export { BkmonitorOutput } from './bkmonitor/output.ts';
export { RouteTarget } from './bkmonitor/route-target.ts';
export { StorageTarget } from './bkmonitor/storage-target.ts';
export { credentialsCheck } from './storages/credentials-check.ts';
export { followDocuments, type FollowedDocuments } from './storages/followed-documents.ts';
export { StorageDiscovery } from './storages/storage-discovery.ts';
export { STORAGE_FAMILIES } from './storages/storage-services.ts';
export { normalizeDocument } from './write/normalize.ts';
