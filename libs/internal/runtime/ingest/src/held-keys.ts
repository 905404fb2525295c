import type { FindKey } from '@ringwatch/samples';
import type { IngestPartitions } from './ports.ts';

/** Lets the cache of a decoder share the key strings of this broker's replicas, instead of copying them. */
export function findHeldKeys(partitions: IngestPartitions): FindKey {
  let last = { hostId: '', partition: partitions.partitionOfBytes(Buffer.alloc(0)) };
  return (hostId, key) => {
    if (hostId !== last.hostId)
      last = { hostId, partition: partitions.partitionOfBytes(Buffer.from(hostId)) };
    const state = partitions.writes.stateOf(last.partition);
    const table = state?.series.tableOf(state.hosts.get(hostId));
    const number = table?.numberOf(key);
    return number === undefined ? undefined : table?.keyOf(number);
  };
}
