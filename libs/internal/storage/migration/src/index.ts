export { migrationGap, migrationSettings, type MigrationGap } from './legacy/cluster-rules.ts';
export { inspectLegacyFolder, type LegacyFolder } from './legacy/legacy-folder.ts';
export { Migration, type MigrationOptions } from './legacy/migration.ts';
export type { ImportTarget } from './legacy/report-importer.ts';
export type { SourceStore } from './legacy/stored-reports.ts';
