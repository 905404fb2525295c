import { usePolled } from '../chart/use-polled.ts';
import { findHost, hasSampleHosts } from '../live/rest.ts';
import { route } from '../route.ts';

const REFRESH_MS = 15_000;

/** Returns true if the hosts of a page without reports have imported series, which the page polls. */
export function useIsPolling(hasNoReports: boolean): boolean {
  const here = route.value;
  const hostId = here.page === 'host' ? here.hostId : undefined;
  const load = async (signal: AbortSignal): Promise<boolean> => {
    if (!hasNoReports) return false;
    if (hostId === undefined) return hasSampleHosts(signal);
    const host = await findHost(hostId, signal);
    return host?.source === 'samples';
  };
  const { value } = usePolled(hostId ?? '', load, hasNoReports ? REFRESH_MS : undefined);
  return hasNoReports && value === true;
}
