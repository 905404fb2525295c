export type { Backup } from './backup/backup-folder.ts';
export type { ConfigurationFlags } from './backup/configuration-copy.ts';
export { restoreBackup, type Restored } from './backup/restore-backup.ts';
export { takeBackup } from './backup/take-backup.ts';
export { formatOf } from './report-files/report-format.ts';
export type { ReadOptions } from './report-files/text-file.ts';
export { exportReports, importFile, log, send, type ExportOptions } from './transfer/report-transfer.ts';
export type { Imported } from './transfer/store-import.ts';
