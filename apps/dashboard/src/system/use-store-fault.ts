import { queryInstant } from '../chart/prometheus-api.ts';
import { usePolled } from '../chart/use-polled.ts';
import { viewer } from '../live/viewer.ts';
import { SYSTEM_JOB } from './system-job.ts';

const POLL_INTERVAL_MS = 10_000;
/** Two self-reports at the default interval. The retained log covers it, so the query needs no store. */
const RECENT = `{job="${SYSTEM_JOB}"}[35s]`;
const UNREACHABLE = `last_over_time(ringwatch_storage_cluster_up${RECENT}) == 0`;
const WRITES_FAIL = `idelta(ringwatch_store_write_errors_total${RECENT}) > 0`;
/** The first operand takes precedence. Only its series have the label `storage_cluster`. */
const FAULTS = `${UNREACHABLE} or on () ${WRITES_FAIL}`;

/** Returns why the store is degraded. Undefined if it is healthy, or if the viewer may not see it. */
export function useStoreFault(): string | undefined {
  const mayRead = viewer.value.rights.includes('read:*');
  return usePolled(
    String(mayRead),
    async (signal) => (mayRead ? queryStoreFault(signal) : undefined),
    mayRead ? POLL_INTERVAL_MS : undefined,
  ).value;
}

async function queryStoreFault(signal: AbortSignal): Promise<string | undefined> {
  const { series } = await queryInstant(FAULTS, undefined, 1, signal);
  if (series[0] === undefined) return undefined;
  return 'storage_cluster' in series[0].metric ? 'store unreachable' : 'store writes fail';
}
