/** The outcome of one report, or of one group of samples. The numeric values are not persisted. */
export const ReportStatus = {
  accepted: 0,
  duplicate: 1,
  conflict: 2,
  late: 3,
  hostQuota: 4,
  schemaQuota: 5,
  /** The entry refers to a schema or to series numbers that the state no longer has. */
  schemaLost: 6,
  /** The report was not logged because the flush backlog of its storage cluster is too large. */
  storeBehind: 7,
} as const;
export type ReportStatus = (typeof ReportStatus)[keyof typeof ReportStatus];
