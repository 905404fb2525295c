/** For ringwatch's own packages. This entry point carries no compatibility promise. */
export { checkLmdbFile } from './lmdb-file.ts';
export { hasRawReports } from './raw-reports.ts';
