export { migrationGap, migrationSettings } from './cluster-rules.ts';
export { inspectLegacyFolder, type LegacyFolder } from './legacy-folder.ts';
export { Migration } from './migration.ts';
export type { ImportTarget } from './report-importer.ts';
