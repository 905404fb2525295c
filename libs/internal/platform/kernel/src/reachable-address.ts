/** Chooses the address that a process advertises. */
import { hostname, networkInterfaces, type NetworkInterfaceInfo } from 'node:os';
import { isWildcard } from './address.ts';

/** Returns `listen` or, for a wildcard address, an external address or the name of this machine. */
export function reachableAddress(listen: string): string {
  if (!isWildcard(listen)) return listen;
  return chooseExternalAddress(listen, listOwnAddresses()) ?? hostname();
}

/** Prefers IPv4. Only `::` accepts IPv6, and a link-local address is unusable without the peer's zone. */
export function chooseExternalAddress(
  wildcard: string,
  addresses: readonly Pick<NetworkInterfaceInfo, 'address' | 'family' | 'internal'>[],
): string | undefined {
  const external = addresses.filter(({ internal }) => !internal);
  const ipv4 = external.find(({ family }) => family === 'IPv4');
  if (ipv4 !== undefined || wildcard === '0.0.0.0') return ipv4?.address;
  return external.find(({ address }) => !address.startsWith('fe80:'))?.address;
}

export function listOwnAddresses(): NetworkInterfaceInfo[] {
  return Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
}
