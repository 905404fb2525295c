import { MINUTE, PROCESS, type Definition } from './definition.ts';

/** Brokers have their own rule, because the cluster knows which of them should run. */
const PROCESSES_ONLY = '{job="ringwatch-system", app!="broker"}';
const UP = `up${PROCESSES_ONLY}`;
const START = `process_start_time_seconds${PROCESSES_ONLY}`;

/** Has the processes that reported in the last 13 to 14 minutes: the subquery's range plus the lookback. */
const LAST_REPORT = `max_over_time(timestamp(${START})[9m:1m])`;
const NEWEST_START = `on (app) group_left () max by (app) (${START} and ${UP} == 1)`;
/** A rolling update starts the replacement up to a minute before it stops a process. */
const HAS_SUCCESSOR = `${LAST_REPORT} - 60 < ${NEWEST_START}`;
/** Processes that start within 10 s do not replace each other. */
const IS_OLDER = `last_over_time(${START}[14m]) + 10 < ${NEWEST_START}`;

export const PROCESSES: readonly Definition[] = [
  {
    name: 'RingwatchProcessDown',
    expression:
      `(${UP} == 0 and last_over_time(${START}[13m]) unless (${HAS_SUCCESSOR} and ${IS_OLDER})) ` +
      `or on (app) (${UP} == 0 unless on (app) ${UP} == 1)`,
    forMs: MINUTE,
    severity: 'critical',
    summary: `Process ${PROCESS} has stopped reporting`,
    description:
      'Queries need a gateway, and configuration changes need config-sync. Restart the process, or pass ' +
      'its instance to `ringwatch forget-host` if it is retired. While another process of its role runs, ' +
      'the alert ends after 13 minutes.',
  },
];
