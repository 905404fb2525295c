/** The log position from which a partition with embedded history is also written to Redis (decision 0069). */
import type { StoreIdentity } from './entry.ts';
import type { HostTable } from './host-table.ts';

export interface PartitionSwitch {
  /** The name of the main shared target. */
  readonly target: string;
  /** The shared targets receive the entries after this index. */
  readonly index: number;
  /** The time of the partition's newest data at `index`, in Unix milliseconds. */
  readonly untilMs: number;
}

/** The identity in a watermark from the switch until a leader reaches the target. Any store matches it. */
export const UNBOUND_IDENTITY: StoreIdentity = { server: '', data: 'unbound' };

export function createStoreSwitch(hosts: HostTable, index: number, target: string): PartitionSwitch {
  let untilMs = 0;
  for (const { latestTimestamp, clockWentBackFrom = 0, samples } of hosts.values())
    untilMs = Math.max(untilMs, latestTimestamp * 1_000, clockWentBackFrom * 1_000, samples?.lastMs ?? 0);
  return { target, index, untilMs };
}
