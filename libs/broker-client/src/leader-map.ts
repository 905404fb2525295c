/** A validated copy of a broker's map of leaders. This module is pure. */
import type { GetLeadersReply } from '@ringwatch/contracts';
import { PARTITIONS_MAX } from '@ringwatch/hash-ring';

export interface LeaderMap {
  readonly clusterId: string;
  /** The address of each partition's leader; undefined if it is unknown or unusable. Never empty. */
  readonly leaders: readonly (string | undefined)[];
}

const HOST_AND_PORT = /^([\w.-]{1,253}|\[[\da-f:.]{2,45}\]):\d{1,5}$/i;
/** gRPC would read these host names as schemes: `unix:1` is a socket file. */
const SCHEME = /^(unix|dns|ipv4|ipv6|xds):/i;
const OWN_MACHINE = /^(localhost|127\.[\d.]+|0\.0\.0\.0|\[::1?\]):/i;

/**
 * Returns undefined if the response has no leaders.
 * @param source the address of the broker that responded.
 */
export function leaderMapOf(reply: GetLeadersReply, source: string): LeaderMap | undefined {
  const { clusterId, addresses, leaders } = reply;
  if (clusterId === '' || leaders.length === 0 || leaders.length > PARTITIONS_MAX) return undefined;
  const usable = addresses.map((address) => (isUsableAddress(address, source) ? address : undefined));
  return { clusterId, leaders: leaders.map((position) => usable[position - 1]) };
}

/** Checks an address that the broker at `source` advertises. A remote broker's loopback is unusable. */
export function isUsableAddress(address: string, source: string): boolean {
  const isValid = HOST_AND_PORT.test(address) && !SCHEME.test(address);
  return isValid && (OWN_MACHINE.test(source) || !OWN_MACHINE.test(address));
}
