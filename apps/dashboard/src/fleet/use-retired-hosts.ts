import { usePolled } from '../chart/use-polled.ts';
import { knownHosts } from '../live/rest.ts';
import type { FleetHost, FleetStore } from './fleet-store.ts';
import { pollIntervalMs } from './imported-hosts.ts';

/** The time of each retirement in Unix seconds, by host id. */
type Retirements = ReadonlyMap<string, number | undefined>;

const refreshMs = ({ size }: Retirements): number => pollIntervalMs(size);

/**
 * Returns the hosts that are offline and retired. A fleet without offline hosts causes no request.
 * @param at Unix seconds, for the fleet at a time in the past.
 */
export function useRetiredHosts(store: FleetStore, at = Infinity): ReadonlySet<FleetHost> {
  const offline = store.hosts().filter((host) => store.statusOf(host, store.time.nowMs.value) === 'offline');
  const isNeeded = offline.length > 0;
  const load = async (signal: AbortSignal): Promise<Retirements> => {
    const hosts = isNeeded ? await knownHosts(signal, { kind: 'machine', retired: 'true' }) : [];
    return new Map(hosts.map(({ hostId, retiredAt }) => [hostId, retiredAt]));
  };
  const { value: retirements } = usePolled(String(isNeeded), load, isNeeded ? refreshMs : undefined);
  return new Set(offline.filter(({ id }) => (retirements?.get(id) ?? Infinity) < at));
}
