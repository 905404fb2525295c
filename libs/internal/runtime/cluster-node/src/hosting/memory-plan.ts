/**
 * Divides a broker's memory among its active series and its caches. docs/operations/sizing.md explains it.
 */
import { RESERVE_FRACTION } from '@ringwatch/kernel';

const MIB = 1024 * 1024;
/** The code, the threads, the requests in flight and the small caches of a busy broker. */
const BASE_BYTES = 500 * MIB;
const HEAD_BYTES_MAX = 1024 * MIB;
const LOG_CACHE_BYTES_MAX = 256 * MIB;
/** The resident memory of the head per estimated byte, with its garbage. */
const HEAD_OVERHEAD = 1.5;
/** A small broker, or a broker with large explicit caches, still has this part of its memory for series. */
const SERIES_FRACTION_MIN = 1 / 8;

export interface MemoryLimits {
  readonly memoryBytes: number;
  /** The limit of the main thread's JavaScript heap, which holds the series. */
  readonly heapBytes: number;
  /** Explicit sizes, which the plan keeps. */
  readonly headBytes?: number | undefined;
  readonly logCacheBytes?: number | undefined;
}

export interface MemoryPlan {
  readonly headBytes: number;
  readonly logCacheBytes: number;
  /** The series budget without its reserve. */
  readonly seriesBytes: number;
}

export function planMemory(limits: MemoryLimits): MemoryPlan {
  const { memoryBytes, heapBytes } = limits;
  // Rules are slow once the index is evicted, so a small broker's head has room for its whole budget.
  const headBytes = limits.headBytes ?? Math.min(HEAD_BYTES_MAX, Math.floor(memoryBytes / 4));
  const logCacheBytes = limits.logCacheBytes ?? Math.min(LOG_CACHE_BYTES_MAX, Math.floor(memoryBytes / 16));
  const freeBytes = memoryBytes - BASE_BYTES - headBytes * HEAD_OVERHEAD - logCacheBytes;
  const withReserve = Math.max(freeBytes, memoryBytes * SERIES_FRACTION_MIN);
  const seriesBytes = Math.floor(Math.min(withReserve / (1 + RESERVE_FRACTION), heapBytes));
  return { headBytes, logCacheBytes, seriesBytes };
}
