export { migrationGap, migrationSettings, type MigrationGap } from './cluster-rules.ts';
export { inspectLegacyFolder, type LegacyFolder } from './legacy-folder.ts';
export { Migration, type MigrationOptions } from './migration.ts';
export type { ImportTarget } from './report-importer.ts';
export type { SourceStore } from './stored-reports.ts';
