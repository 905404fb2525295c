/** Sorts the hosts of the fleet. */
import type { FleetOrder } from './fleet-orders.ts';
import { byName, type FleetHost } from './fleet-store.ts';
import { HOST_STATUSES, type HostStatus } from './host-status.ts';

type Compare = (a: FleetHost, b: FleetHost) => number;

/** Returns `hosts` sorted by `order`, with the name as tie-breaker. */
export function orderHosts(
  hosts: readonly FleetHost[],
  order: FleetOrder,
  statusOf: (host: FleetHost) => HostStatus,
): readonly FleetHost[] {
  const compare = comparing(order, statusOf);
  return [...hosts].sort((a, b) => compare(a, b) || byName(a, b));
}

function comparing(order: FleetOrder, statusOf: (host: FleetHost) => HostStatus): Compare {
  switch (order) {
    case 'name':
      return byName;
    case 'value':
      return byValue;
    case 'status':
      return (a, b) => HOST_STATUSES.indexOf(statusOf(a)) - HOST_STATUSES.indexOf(statusOf(b));
    case 'age':
      return (a, b) => wholeSeconds(a) - wholeSeconds(b);
  }
}

/** The largest first, absent ones last. */
function byValue({ value: a }: FleetHost, { value: b }: FleetHost): number {
  if (a === b) return 0;
  if (a === undefined) return 1;
  return b === undefined || a > b ? -1 : 1;
}

/** Compares at the displayed precision of one second, so that rows do not keep swapping. */
function wholeSeconds({ seenAtMs }: FleetHost): number {
  return Math.floor(seenAtMs / 1000);
}
