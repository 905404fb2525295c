import { join } from 'node:path';
import { RaftThread, type RaftThreadOptions } from '@ringwatch/raft-node';

/** Segments scale with the log limit, so that a small log can still free whole segments. */
const SEGMENT_BYTES_MAX = 64 * 1024 * 1024;
const FIRST_SEGMENT_BYTES = 2 * 1024 * 1024;
const SEGMENT_PART = 1 / 8;
/** Replicas cache their applied entries, so this cache only serves entries in flight and slow followers. */
const CACHE_BYTES = 4 * 1024 * 1024;
/** After this time a broker responds with its local data and a gap, which leaves the client time to retry. */
const READ_TIMEOUT_MS = 700;
/** A broker that is cut off refuses its waiting writes after this time, so their senders can leave it. */
const LEADERLESS_TIMEOUT_MS = 1_500;
/** Brokers that start together open their Raft ports at different times. */
const START_GRACE_MS = 30_000;

export interface OpenRaftOptions extends Pick<
  RaftThreadOptions,
  | 'nodeId'
  | 'clusterId'
  | 'host'
  | 'port'
  | 'certificatesFolder'
  | 'refusesOtherUsers'
  | 'onRefused'
  | 'logger'
  | 'onBroken'
  | 'workerUrl'
> {
  readonly dataDir: string;
  readonly logBytesMax: number;
}

/** Opens the log that all groups of this broker share. @throws {Fault} as `RaftThread.start`. */
export function openRaft({ dataDir, logBytesMax, ...options }: OpenRaftOptions): Promise<RaftThread> {
  return RaftThread.start({
    ...options,
    folder: join(dataDir, 'raft'),
    limitBytes: logBytesMax,
    segmentBytes: segmentBytesOf(logBytesMax),
    firstSegmentBytes: FIRST_SEGMENT_BYTES,
    cacheBytes: CACHE_BYTES,
    readTimeoutMs: READ_TIMEOUT_MS,
    leaderlessTimeoutMs: LEADERLESS_TIMEOUT_MS,
    startGraceMs: START_GRACE_MS,
  });
}

/** Returns the segment size for a log limit. Segments are multiples of 8 bytes. */
export function segmentBytesOf(logBytesMax: number): number {
  return Math.min(SEGMENT_BYTES_MAX, Math.floor((logBytesMax * SEGMENT_PART) / 8) * 8);
}
