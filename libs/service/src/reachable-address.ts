/** Chooses the address that a process advertises. */
import { hostname, networkInterfaces } from 'node:os';

const ALL = new Set(['0.0.0.0', '::']);

/** Returns `listen` or, for a wildcard address, an external IPv4 address or the name of this machine. */
export function reachableAddress(listen: string): string {
  if (!ALL.has(listen)) return listen;
  const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  return all.find(({ internal, family }) => !internal && family === 'IPv4')?.address ?? hostname();
}
