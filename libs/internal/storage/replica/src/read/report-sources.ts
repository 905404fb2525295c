import type { PartitionState } from '@ringwatch/partition';
import type { LateReports } from '../log/late-reports.ts';
import type { RetainedLog } from '../log/retained-log.ts';
import type { History } from '../target.ts';

/** The parts of a replica from which reports are read. */
export interface ReportSources {
  readonly state: PartitionState;
  readonly retained: RetainedLog;
  readonly late: LateReports;
  /** Returns the targets that may hold a host's history, oldest route first. */
  readonly historiesOf: (hostId: string) => readonly History[];
}
