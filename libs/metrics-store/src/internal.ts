/** For ringwatch's own packages. This entry point carries no compatibility promise. */
export { checkLmdbFile } from './embedded/lmdb-file.ts';
export { hasRawReports } from './embedded/raw-reports.ts';
