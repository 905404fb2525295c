/** Filters, sorts and groups the hosts of the fleet page. */
import { useMemo, useRef } from 'preact/hooks';
import { metricName } from '@ringwatch/metrics';
import type { FleetRoute } from '../route.ts';
import type { HostSearch } from './find-hosts.ts';
import { FLEET_METRICS, type FleetMetric } from './fleet-metrics.ts';
import { orderHosts } from './fleet-order.ts';
import type { FleetHost, FleetStore } from './fleet-store.ts';
import { groupHosts, type HostGroup } from './group-hosts.ts';
import type { HostStatus } from './host-status.ts';

/** The map is re-sorted at this interval and when hosts get their first values, not on every report. */
const REORDER_EVERY_MS = 5_000;

export interface ShownHosts {
  /** The hosts whose names and labels match the search. */
  readonly named: readonly FleetHost[];
  /** The statuses of all hosts that match the search, before the status filter. */
  readonly statuses: readonly HostStatus[];
  /** Number of hosts hidden because they lack the metric. */
  readonly lacking: number;
  /** The hosts that pass all filters, grouped and sorted. The object is reused while nothing changes. */
  readonly root: HostGroup;
}

export function useShownHosts(
  store: FleetStore,
  route: FleetRoute,
  search: HostSearch,
  hidden: ReadonlySet<FleetHost> | undefined,
): ShownHosts {
  const { status, sort } = route;
  const all = store.hosts();
  const { nowMs } = store.time;
  const matching = useMemo(() => all.filter(search.matchesIdentity), [all, search]);
  const visible = useSame(matching.filter((host) => !hidden?.has(host)));
  // A change of labels replaces `matching`, and must replace `named` too.
  const named = useMemo(() => [...visible], [matching, visible]);
  const found = named.filter(search.matchesValues);
  const { metric } = store;
  const having = onlyWithMetric(route, metric) ? found.filter((host) => hasMetric(host, metric)) : found;
  const statuses = having.map((host) => store.statusOf(host, nowMs.value));
  const hosts = useSame(status === undefined ? having : having.filter((_, i) => statuses[i] === status));
  const turn = sort === 'name' ? 0 : Math.floor(nowMs.value / REORDER_EVERY_MS);
  const valued = sort === 'value' ? hosts.filter(({ value }) => value !== undefined).length : 0;
  const groups = route.groups.join('\n');
  const root = useMemo(() => {
    const statusOf = (host: FleetHost) => store.statusOf(host, nowMs.peek());
    const ordered = sort === 'name' ? hosts : orderHosts(hosts, sort, statusOf);
    return groupHosts(ordered, route.groups);
  }, [store, hosts, sort, turn, valued, groups]);
  return { named, statuses, lacking: found.length - having.length, root };
}

/** Returns true if hosts without the metric are hidden, which is the default for custom metrics. */
export function onlyWithMetric({ hosts }: FleetRoute, metric: FleetMetric): boolean {
  return hosts === undefined ? !FLEET_METRICS.includes(metric) : hosts === 'with';
}

function hasMetric({ now, imported }: FleetHost, { id, names }: FleetMetric): boolean {
  if (imported?.has(id)) return true;
  return now?.keys.some((key, i) => now.values[i] !== null && names.includes(metricName(key))) ?? false;
}

/** Returns the previous array if `next` has the same hosts, so that its identity is stable. */
function useSame(next: readonly FleetHost[]): readonly FleetHost[] {
  const kept = useRef(next);
  const same = next.length === kept.current.length && next.every((host, i) => host === kept.current[i]);
  if (!same) kept.current = next;
  return kept.current;
}
