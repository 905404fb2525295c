/** Reads the log positions of a broker's replicas over HTTP. */
import { request } from '../json-request.ts';

export interface PartitionStatus {
  readonly partition: number;
  readonly firstIndex: number;
  readonly appliedIndex: number;
  readonly flushedIndex: number;
  /** With Redis, `flushedIndex` covers only the raw tier. */
  readonly packedIndex?: number;
}

export async function partitionsAt(brokerUrl: string): Promise<PartitionStatus[]> {
  const status = (await request(`${brokerUrl}/api/v1/status`)) as { partitions: PartitionStatus[] };
  return status.partitions;
}
