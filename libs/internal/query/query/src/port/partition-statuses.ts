/** Collects the statuses of partitions through the read port. */
import { MissingParts, type Missing } from '@ringwatch/replica';
import type { PartitionReader } from './partition-reader.ts';
import type { StatusRequest, PartitionStatus } from './status-batch.ts';

export interface PartitionStatuses {
  /** In ascending order of partitions. A partition without a reachable replica is absent, and has a gap. */
  readonly statuses: readonly PartitionStatus[];
  /** Empty if every partition has a status that reflects all entries committed before the call. */
  readonly gaps: readonly Missing[];
}

export async function readPartitionStatus(
  reader: PartitionReader,
  partitions: readonly number[],
  signal: AbortSignal,
  request: StatusRequest = {},
): Promise<PartitionStatuses> {
  const [statuses, gaps] = [[] as PartitionStatus[], new MissingParts()];
  for await (const batch of reader.read({ kind: 'partitions', partitions, request }, { signal })) {
    statuses.push(...batch.statuses);
    gaps.add(batch.gaps);
  }
  return { statuses: statuses.sort((a, b) => a.partition - b.partition), gaps: gaps.all };
}
