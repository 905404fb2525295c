/** The label `job` of the metrics that ringwatch's processes report about themselves. */
export const SYSTEM_JOB = 'ringwatch-system';
