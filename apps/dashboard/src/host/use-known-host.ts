import { useRef } from 'preact/hooks';
import { usePolled } from '../chart/use-polled.ts';
import { live } from '../live/live-state.ts';
import { findHost, type KnownHost } from '../live/rest.ts';

/** How long a newly started host has to report before the page shows it as missing. */
const GRACE_MS = 1_500;
const REFRESH_MS = 5_000;

/**
 * Returns the brokers' record of a host, `missing` if they have none, or undefined while that is unknown. The
 * record of a host without live reports is polled.
 */
export function useKnownHost(hostId: string, hasReports: boolean): KnownHost | 'missing' | undefined {
  const isSilent = !hasReports && live.state.value.phase === 'empty';
  const last = useRef<KnownHost | 'missing'>(undefined);
  const load = async (signal: AbortSignal): Promise<KnownHost | 'missing' | undefined> => {
    // While the connection is interrupted, the page keeps what it shows.
    if (!hasReports && !isSilent) return last.current;
    const host = await findHost(hostId, signal);
    if (host === undefined) await new Promise((resolve) => setTimeout(resolve, GRACE_MS));
    return (last.current = host ?? 'missing');
  };
  return usePolled(`${hasReports} ${isSilent}`, load, isSilent ? REFRESH_MS : undefined).value;
}
