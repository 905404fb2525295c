/**
 * Maps a host to its partition, and a partition to its position on the ring. The partition count is fixed at
 * bootstrap, so both mappings are stable for the life of a cluster.
 */
import { checkInteger } from '@ringwatch/kernel';
import { xxh32 } from './xxh32.ts';

/** Number of positions on the ring, which run from 0 to 2³² - 1. */
export const RING_SIZE = 2 ** 32;
/** Maximum number of partitions in a cluster. */
export const PARTITIONS_MAX = 65_536;
const PARTITION_COUNTS = { min: 1, max: PARTITIONS_MAX };

/**
 * Returns the partition of a host: xxh32 of its UTF-8 id, modulo `partitionCount`.
 * @throws {Fault} `invalid_argument` if the id is not a string or the count is outside 1 to
 * {@link PARTITIONS_MAX}.
 */
export function partitionOf(hostId: string, partitionCount: number): number {
  checkPartitionCount(partitionCount);
  return xxh32(hostId) % partitionCount;
}

/**
 * Returns the ring position of a partition. Partitions are evenly spaced, starting at position 0.
 * @throws the same faults as {@link partitionOf}.
 */
export function partitionToken(partition: number, partitionCount: number): number {
  checkPartitionCount(partitionCount);
  checkInteger('partition', partition, { max: partitionCount - 1 });
  return Math.floor((partition * RING_SIZE) / partitionCount);
}

function checkPartitionCount(count: number): void {
  checkInteger('partitionCount', count, PARTITION_COUNTS);
}
