import type { IngestPartitions } from '@ringwatch/ingest';
import type { PartitionHost } from '../hosting/partition-host.ts';

/** Presents the partitions of the whole cluster to a broker's write path. */
export function toIngestPartitions(
  { partitions, seriesBudget }: Pick<PartitionHost, 'partitions' | 'seriesBudget'>,
  writes: IngestPartitions['writes'],
): IngestPartitions {
  return {
    count: partitions.count,
    partitionOfBytes: (hostId) => partitions.partitionOfBytes(hostId),
    seriesBudget,
    writes,
  };
}
