import { checkIntegers, Fault, type Clock, type Random } from '@ringwatch/kernel';
import type { LogDisk } from './log-disk.ts';

export interface WalOptions {
  readonly disk: LogDisk;
  /** Folder of the log, created if missing. The caller must ensure that only one process uses it. */
  readonly folder: string;
  /** Size of a segment, a multiple of 8 from 4 KiB to 1 GiB. Default 64 MiB. */
  readonly segmentBytes?: number;
  /** Size of the first segment. Each further segment doubles, up to `segmentBytes`. Default: that size. */
  readonly firstSegmentBytes?: number;
  /**
   * Size limit of the log. Above it, the groups that pin the oldest segments cannot append. Above
   * {@link LIMIT_FACTOR} times the limit, no group can. At least two segments. Default 1 GiB.
   */
  readonly limitBytes?: number;
  /** Size limit of the in-memory cache of recent entries, shared by all groups. Default 64 MiB. */
  readonly cacheBytes?: number;
  /** Generates the log id and the salts. Must be unpredictable, except in simulations. */
  readonly random: Random;
  /** Measures sync latency. */
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** Called on open with the location of a torn write, which is discarded. */
  readonly onTorn?: (path: string, at: number) => void;
  /** Called once if the log fails permanently. The process should then exit. */
  readonly onBroken: (fault: Fault) => void;
}

/** Statistics of the log, for metrics. */
export interface WalStats {
  readonly flushes: number;
  readonly syncLastMs: number;
  readonly syncMaxMs: number;
  readonly bytesWritten: number;
  /** Bytes of entries that were rewritten to free a segment. */
  readonly movedBytes: number;
  readonly segmentsFreed: number;
  readonly segments: number;
  readonly sizeBytes: number;
  readonly cachedBytes: number;
  readonly isBroken: boolean;
}

/** Maximum group id. */
export const GROUP_MAX = 2 ** 32 - 1;
export const LIMIT_FACTOR = 2;
/** Limit on the staged entries of all groups. While it is exceeded, no group can append. */
export const STAGED_BYTES_MAX = 64 * 1024 * 1024;
export const SEGMENT_BYTES_DEFAULT = 64 * 1024 * 1024;

const SEGMENT_BYTES_MIN = 4 * 1024;
const SEGMENT_BYTES_MAX = 1024 * 1024 * 1024;
const LIMIT_BYTES_DEFAULT = 1024 * 1024 * 1024;
const CACHE_BYTES_DEFAULT = 64 * 1024 * 1024;

/** Fills in the defaults. @throws {Fault} `invalid_argument` for invalid sizes. */
export function withDefaults(options: WalOptions): Required<WalOptions> {
  const {
    segmentBytes = SEGMENT_BYTES_DEFAULT,
    firstSegmentBytes = segmentBytes,
    limitBytes = LIMIT_BYTES_DEFAULT,
    cacheBytes = CACHE_BYTES_DEFAULT,
    onTorn = () => undefined,
  } = options;
  checkIntegers(
    { segmentBytes, limitBytes, cacheBytes },
    { segmentBytes: {}, limitBytes: {}, cacheBytes: {} },
  );
  const isSize =
    segmentBytes % 8 === 0 && segmentBytes >= SEGMENT_BYTES_MIN && segmentBytes <= SEGMENT_BYTES_MAX;
  if (!isSize) {
    const expected = `a multiple of 8 from ${SEGMENT_BYTES_MIN} to ${SEGMENT_BYTES_MAX}`;
    throw new Fault('invalid_argument', `invalid log segment size ${segmentBytes}: expected ${expected}`);
  }
  checkIntegers({ firstSegmentBytes }, { firstSegmentBytes: { min: SEGMENT_BYTES_MIN } });
  if (limitBytes < 2 * segmentBytes) {
    const expected = `at least two segments (${2 * segmentBytes} bytes)`;
    throw new Fault('invalid_argument', `invalid log size limit ${limitBytes}: expected ${expected}`);
  }
  return { ...options, segmentBytes, firstSegmentBytes, limitBytes, cacheBytes, onTorn };
}

/** The size to which a segment is preallocated and filled. Segments are numbered from 1. */
export function capacityOf(
  { segmentBytes, firstSegmentBytes }: Required<WalOptions>,
  number: number,
): number {
  return Math.min(segmentBytes, 8 * Math.ceil(firstSegmentBytes / 8) * 2 ** (number - 1));
}
