/**
 * Derives the size limit of an embedded store from its disk. docs/operations/sizing.md explains it.
 *
 * 1. The store may grow until only the reserve is free. Brokers on one disk divide the free space.
 * 2. A store that nears this limit records its size, and never evicts below it. So it evicts no more than it
 *    writes, whatever other programs put on the disk. The record outlasts a restart.
 *
 * Tested by disk-limit.spec.ts.
 */
import { statfs } from 'node:fs/promises';

const MIB = 2 ** 20;
/** The built-in disk alerts fire below a tenth. The rest is for compaction. */
const RESERVE_FRACTION = 0.15;
/** On a disk that others have filled, the store may still use this part of the space, up to this size. */
const CROWDED = { fraction: 0.5, bytesMax: 32 * 1024 * MIB };
const LIMIT_BYTES_MIN = 16 * MIB;
const OVERSHOOT = 1.5;

/** One broker's share of a file system. */
export interface DiskShare {
  readonly sizeBytes: number;
  readonly availableBytes: number;
  /** The space that the log may still claim. */
  readonly logBytes: number;
}

export interface StoreSize {
  readonly historyBytes: number;
  readonly rollupBytes: number;
  /** The size of both when the store neared its limit. Undefined while it has room. */
  readonly keptBytes: number | undefined;
}

export interface DiskLimit extends Pick<StoreSize, 'keptBytes'> {
  /** The limit of the history. */
  readonly bytesMax: number;
  /** An eviction leaves at least this much history. */
  readonly bytesMin: number;
}

/** @param brokers the number of brokers on the folder's disk. */
export async function measureDiskShare(
  folder: string,
  brokers: number,
  logBytes: number,
): Promise<DiskShare> {
  const { bsize, blocks, bfree, bavail } = await statfs(folder);
  const shareOf = (count: number): number => (count * bsize) / brokers;
  // The blocks that only root may use do not count, as in the alerts.
  return { sizeBytes: shareOf(blocks - bfree + bavail), availableBytes: shareOf(bavail), logBytes };
}

/** @param evictedPart the part of the limit that an eviction frees. */
export function planDiskLimit(disk: DiskShare, store: StoreSize, evictedPart: number): DiskLimit {
  const { historyBytes, rollupBytes } = store;
  const spaceBytes = historyBytes + disk.availableBytes;
  const fittingBytes = Math.max(
    spaceBytes - RESERVE_FRACTION * disk.sizeBytes - disk.logBytes,
    Math.min(CROWDED.fraction * spaceBytes, CROWDED.bytesMax),
    LIMIT_BYTES_MIN,
  );
  const growth = evictedPart / (1 - evictedPart);
  let bytesMin = Math.max(0, (store.keptBytes ?? 0) - rollupBytes);
  // The second margin keeps a store from taking the space that its neighbours free between their evictions.
  if (Math.max(historyBytes, bytesMin * (1 + growth)) * (1 + growth) <= fittingBytes)
    return { bytesMax: Math.floor(fittingBytes), bytesMin: 0, keptBytes: undefined };
  /** The growth between two evictions, which must fit the disk. */
  const roomAbove = (bytes: number): number => Math.min(bytes * growth, (spaceBytes - bytes) / 2);
  // The store did not get this far by its own writes: it has lost free space, or has had an explicit limit.
  if (historyBytes > bytesMin + OVERSHOOT * roomAbove(bytesMin)) bytesMin = historyBytes;
  const bytesMax = Math.ceil(Math.max(LIMIT_BYTES_MIN, bytesMin + Math.max(0, roomAbove(bytesMin))));
  return { bytesMax, bytesMin, keptBytes: bytesMin + rollupBytes };
}
