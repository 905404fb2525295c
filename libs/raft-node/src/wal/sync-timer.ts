import type { Clock } from '@ringwatch/kernel';
import type { LogDisk } from './log-disk.ts';

/** From an NVMe drive to a stalled network disk. */
const BOUNDS_SECONDS = [0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.1, 0.5, 2.5];

/** A histogram of the durations of all syncs since the start. */
export interface SyncDurations {
  readonly boundsSeconds: readonly number[];
  /** Syncs per bucket, not cumulative. The last element counts those above all bounds. */
  readonly counts: readonly number[];
  readonly sumSeconds: number;
}

export const NO_SYNCS: SyncDurations = {
  boundsSeconds: BOUNDS_SECONDS,
  counts: [...BOUNDS_SECONDS.map(() => 0), 0],
  sumSeconds: 0,
};

/** Wraps `disk` to measure the syncs of its files. `durations` is updated in place. */
export function timeSyncs(
  disk: LogDisk,
  clock: Pick<Clock, 'monotonicMs'>,
): { readonly disk: LogDisk; readonly durations: SyncDurations } {
  const counts = [...NO_SYNCS.counts];
  const durations = { ...NO_SYNCS, counts };
  const record = (seconds: number): void => {
    let bucket = 0;
    while (seconds > (BOUNDS_SECONDS[bucket] ?? Infinity)) bucket++;
    counts[bucket] = (counts[bucket] as number) + 1;
    durations.sumSeconds += seconds;
  };
  const open: LogDisk['open'] = (...args) => {
    const file = disk.open(...args);
    const sync = file.sync.bind(file);
    file.sync = (done) => {
      const startMs = clock.monotonicMs();
      sync((fault) => {
        record((clock.monotonicMs() - startMs) / 1_000);
        done(fault);
      });
    };
    return file;
  };
  return { disk: { ...disk, open }, durations };
}
