/** For ringwatch's own packages. This entry point carries no compatibility promise. */
export { reportOf } from './report-of.ts';
