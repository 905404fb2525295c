/** Builds the storage target of any store, with the write sizes and the retention of its tier. */
import type { Semaphore } from '@ringwatch/kernel';
import type { LocalMarks, SharedMarks, Target } from '@ringwatch/replica';
import type { MetricsStore } from '../metrics-store.ts';
import type { RetentionSettings, WindowStore } from './ports.ts';

/**
 * Packed reports are flushed when their window ends, or when the unflushed bytes reach this fraction of the
 * partition's share of the log limit. Larger batches compress better, and queries read unflushed reports from
 * the log. Backpressure starts at a quarter. Redis has a third of the embedded store's throughput, so the
 * same fraction would triple its lag.
 */
const PACKED_FRACTION = { local: 3 / 16, shared: 1 / 16 };
/** A write is held in memory, however large the log is. */
const PACKED_BYTES_MAX = 192 * 1024 * 1024;

/** Log bytes per write of raw reports. A large write is grouped by host, which halves its cost. */
const RAW_BYTES = 8 * 1024 * 1024;

/** The default of `trailMs`, which a broker replaces by its trim delay. */
const TRAIL_MS = 60_000;

export interface TargetOptions extends Pick<Target, 'id' | 'deleteSeries'> {
  readonly marks: SharedMarks | LocalMarks;
  /** Limits the concurrent writes of all partitions. */
  readonly slots: Semaphore;
  readonly partitions: number;
  /** The log limit of all partitions together. */
  readonly logBytesMax: number;
  readonly settings: RetentionSettings;
}

/** Returns a target that stores each report as it arrives, and no samples. */
export function rawTarget(store: MetricsStore, options: TargetOptions): Target {
  const { id, marks, slots, settings, deleteSeries } = options;
  return {
    ...marks,
    id,
    deleteSeries,
    writeBytes: RAW_BYTES,
    gatherMs: 0,
    trailMs: TRAIL_MS,
    retentionMs: (hostId) => settings.rawRetentionMsOf(hostId),
    turn: (work) => slots.run(work),
    write: (...request) => store.write(...request),
    forget: (hostIds, deleted, to) => store.forget(hostIds, deleted, to),
    identity: (isFresh) => store.identity(isFresh),
    point: (hostId, timestamp) => store.point(hostId, timestamp),
    range: (...request) => store.range(...request),
    sealedUntil: () => -Infinity,
    viewBlocks: () => undefined,
    packed: undefined,
    samples: undefined,
    summaries: undefined,
    sampleRollups: undefined,
  };
}

/** Returns a target that stores whole windows of reports and samples. It has no summaries or rollups. */
export function windowTarget(store: WindowStore, options: TargetOptions): Target {
  const { marks, partitions, logBytesMax, settings } = options;
  return {
    ...rawTarget(store, options),
    writeBytes: Math.min(PACKED_BYTES_MAX, (logBytesMax / partitions) * PACKED_FRACTION[marks.scope]),
    gatherMs: store.windowSeconds * 1_000,
    retentionMs: (hostId) => settings.historyRetentionMsOf(hostId),
    packed: { chunks: (hostId, range) => store.chunks(hostId, range) },
    samples: {
      write: (...request) => store.writeSamples(...request),
      pages: (hostId, range) => store.pages(hostId, range),
    },
  };
}
