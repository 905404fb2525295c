/**
 * Divides a broker's memory among its series, caches and queries. docs/operations/sizing.md explains it.
 */
import { RESERVE_FRACTION } from '@ringwatch/kernel';

const MIB = 1024 * 1024;
/** The code, the threads, the requests in flight and the small caches of a busy broker. */
const BASE_BYTES = 500 * MIB;
const USUAL_HEAD_BYTES = 1024 * MIB;
const LOG_CACHE_BYTES_MAX = 256 * MIB;
/** The resident memory of the head per estimated byte, with its garbage. */
const HEAD_OVERHEAD = 1.5;
/** A small broker, or a broker with large explicit caches, still has this part of its memory for series. */
const SERIES_FRACTION_MIN = 1 / 8;
const QUERY_FRACTION = 1 / 4;

export interface MemoryLimits {
  readonly memoryBytes: number;
  /** The limit of the main thread's JavaScript heap, which holds the series. */
  readonly heapBytes: number;
  /** Explicit sizes, which the plan keeps. */
  readonly headBytes?: number | undefined;
  readonly logCacheBytes?: number | undefined;
}

export interface MemoryPlan {
  /** The head's limit while the series use their whole budget. See {@link headLimitOf}. */
  readonly headBytes: number;
  /** The memory that the head shares with the series. 0 if the head has an explicit size. */
  readonly sharedBytes: number;
  /** The budget of all running queries. */
  readonly queryBytes: number;
  readonly logCacheBytes: number;
  /** The series budget without its reserve. */
  readonly seriesBytes: number;
}

export function planMemory(limits: MemoryLimits): MemoryPlan {
  const { memoryBytes, heapBytes } = limits;
  // Rules are slow once the index is evicted, so a small broker's head has room for its whole budget.
  const smallHeadBytes = Math.min(USUAL_HEAD_BYTES, memoryBytes / 4);
  const headBytes = limits.headBytes ?? Math.floor(Math.max(smallHeadBytes, memoryBytes / 8));
  const logCacheBytes = limits.logCacheBytes ?? Math.min(LOG_CACHE_BYTES_MAX, Math.floor(memoryBytes / 16));
  const freeBytes = memoryBytes - BASE_BYTES - headBytes * HEAD_OVERHEAD - logCacheBytes;
  const withReserve = Math.max(freeBytes, memoryBytes * SERIES_FRACTION_MIN);
  const seriesBytes = Math.floor(Math.min(withReserve / (1 + RESERVE_FRACTION), heapBytes));
  const queryBytes = Math.floor(memoryBytes * QUERY_FRACTION);
  const sharedBytes =
    limits.headBytes === undefined ? memoryBytes - BASE_BYTES - logCacheBytes - queryBytes : 0;
  return { headBytes, sharedBytes, queryBytes, logCacheBytes, seriesBytes };
}

/** The head is a cache, so it may use the memory that the series leave, and returns it as they grow. */
export function headLimitOf({ headBytes, sharedBytes }: MemoryPlan, usedSeriesBytes: number): number {
  const spareBytes = sharedBytes - usedSeriesBytes * (1 + RESERVE_FRACTION);
  return Math.max(headBytes, Math.floor(spareBytes / HEAD_OVERHEAD));
}
