/** Sorts the hosts of the fleet. */
import { fleetMetric } from './fleet-metrics.ts';
import { FLEET_ORDERS, type FleetOrder } from './fleet-orders.ts';
import { byName, valueOf, type FleetHost } from './fleet-store.ts';
import { HOST_STATUSES, type HostStatus } from './host-status.ts';

type Compare = (a: FleetHost, b: FleetHost) => number;

/** Returns `hosts` sorted by `order`, with the name as tie-breaker. */
export function orderHosts(
  hosts: readonly FleetHost[],
  order: FleetOrder,
  statusOf: (host: FleetHost) => HostStatus,
  isReversed = false,
): readonly FleetHost[] {
  const compare = comparing(hosts, order, statusOf);
  return [...hosts].sort((a, b) => {
    const difference = compare(a, b);
    return (isReversed && Number.isFinite(difference) ? -difference : difference) || byName(a, b);
  });
}

function comparing(
  hosts: readonly FleetHost[],
  order: FleetOrder,
  statusOf: (host: FleetHost) => HostStatus,
): Compare {
  switch (order) {
    case 'name':
      return byName;
    case 'value':
      return (a, b) => byValue(a.value, b.value, 'descending');
    case 'status':
      return (a, b) => HOST_STATUSES.indexOf(statusOf(a)) - HOST_STATUSES.indexOf(statusOf(b));
    case 'age':
      return (a, b) => wholeSeconds(a) - wholeSeconds(b);
    default: {
      const metric = fleetMetric(order);
      const values = new Map(hosts.map((host) => [host, valueOf(host, metric)]));
      return (a, b) => byValue(values.get(a), values.get(b), FLEET_ORDERS[order]);
    }
  }
}

/** Absent values come last in both directions, because an infinite difference is never reversed. */
function byValue(
  a: number | undefined,
  b: number | undefined,
  direction: 'ascending' | 'descending',
): number {
  if (a === b) return 0;
  if (a === undefined) return Infinity;
  if (b === undefined) return -Infinity;
  return direction === 'ascending' ? a - b : b - a;
}

/** Compares at the displayed precision of one second, so that rows do not keep swapping. */
function wholeSeconds({ seenAtMs }: FleetHost): number {
  return Math.floor(seenAtMs / 1000);
}
