import { totalmem } from 'node:os';

/** Returns the memory limit of this process's container or systemd unit, or else the machine's memory. */
export function readMemoryLimit(): number {
  // Without a limit, Node.js returns 0, undefined or 2^64, depending on its version and on the cgroups.
  return Math.min(process.constrainedMemory() || Infinity, totalmem());
}
