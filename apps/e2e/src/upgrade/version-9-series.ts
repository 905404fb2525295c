/** The history that a checkout of cluster version 9 seals into blocks, and the deletions in it. */
import type { PlainReport } from '@ringwatch/metrics';
import type { WrittenSeries } from '../prometheus/remote-write.ts';
import { HISTORY_START, HOUR } from './fixture-reports.ts';
import { scrapeTimes } from './fixture-series.ts';

export const SEALED_JOB = 'sealed';
/** Unix seconds. These hours have settled when the writer starts. */
export const SEALED_RANGE = { start: HISTORY_START - 8 * HOUR, end: HISTORY_START - 6 * HOUR };
/** On Redis, a route keeps the blocks of the hosts `sealed-*` in a shared bucket. */
export const REPORTING_HOST = 'sealed-machine';
const TARGETS = ['sealed-0:9100', 'sealed-1:9100', 'sealed-2:9100'];
const STEP_SECONDS = 300;
const STEPS = (SEALED_RANGE.end - SEALED_RANGE.start) / STEP_SECONDS;

/** Deletes the samples of a metric up to `end`, in Unix seconds. */
export interface Deletion {
  readonly metric: string;
  readonly end: number;
}

/** The writer undoes this deletion by restoring a backup. */
export const UNDONE_DELETION: Deletion = { metric: 'restored', end: SEALED_RANGE.end };
/** The log is truncated after this deletion, so a partition's snapshot has it. */
export const EARLY_DELETION: Deletion = { metric: 'deleted_early', end: SEALED_RANGE.end };
export const DROPPED_METRIC = 'dropped_on_arrival';

/** A deletion that ends within an hour. Its blocks still have tombstones at the `round`th stop. */
export function lateDeletion(round: number): Deletion {
  return { metric: `deleted_late_${round}`, end: SEALED_RANGE.start + 1.5 * HOUR };
}

/** Returns the samples that remain after `deletions`. */
export function sealedSeries(deletions: readonly Deletion[] = []): WrittenSeries[] {
  const deletable = [UNDONE_DELETION, EARLY_DELETION, lateDeletion(0), lateDeletion(1)];
  const metrics = ['never_deleted', ...deletable.map(({ metric }) => metric)];
  const allTimesMs = scrapeTimes(SEALED_RANGE.start + 1, STEPS, STEP_SECONDS);
  return metrics.flatMap((name, n) => {
    const deletedUntil = deletions.find(({ metric }) => metric === name)?.end ?? 0;
    const timesMs = allTimesMs.filter((timeMs) => timeMs > deletedUntil * 1_000);
    if (timesMs.length === 0) return [];
    return TARGETS.map((instance, target) => ({
      labels: { __name__: name, instance, job: SEALED_JOB },
      timesMs,
      values: timesMs.map((timeMs) => n * 100 + target + (timeMs % 97) / 8),
    }));
  });
}

export function sealedReports(): PlainReport[] {
  return Array.from({ length: STEPS }, (_, i) => ({
    hostId: REPORTING_HOST,
    timestamp: SEALED_RANGE.start + i * STEP_SECONDS,
    metrics: { fan_rpm: 900 + i / 4, 'disk_free{mount="/é"}': 2 ** 40 - i },
  }));
}
