import { usePolled } from '../chart/use-polled.ts';
import { getCluster } from '../live/rest.ts';
import { viewer } from '../live/viewer.ts';
import { degradationOf } from './cluster-health.ts';

const POLL_INTERVAL_MS = 3_000;

/** Returns why the cluster is degraded. Undefined if it is healthy, or if the viewer may not see it. */
export function useDegradation(): string | undefined {
  const mayRead = viewer.value.rights.includes('read:*');
  return usePolled(
    String(mayRead),
    async (signal) => (mayRead ? degradationOf(await getCluster(signal)) : undefined),
    mayRead ? POLL_INTERVAL_MS : undefined,
  ).value;
}
