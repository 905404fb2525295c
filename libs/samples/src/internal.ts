/** For ringwatch's own packages. This entry point carries no compatibility promise. */
export {
  mayBeReportJob,
  namesMachine,
  ownerOfSeries,
  REPORT_JOB,
  REPORT_JOBS,
  SYSTEM_JOB,
} from './series-host.ts';
export { labelLookupOf } from './key-label.ts';
export { decodePage, firstAfter, VerifiedPage } from './pages/page.ts';
export { firstMsFrom, inTimeOrder } from './sample-series.ts';
