import type { RedisHistory } from '@ringwatch/metrics-store';

const LOG = 'bench';
/** Longer than the benchmark's history, so that nothing expires during the run. */
const RETENTION_MS = 16 * 86_400_000;
const HOUR = 3_600;
const WINDOW = 600;

export interface SummarisedSpan {
  readonly hostIds: readonly string[];
  readonly partitions: number;
  /** Unix seconds, aligned to windows. */
  readonly start: number;
  readonly end: number;
}

/** Builds the summaries of all windows, as partitions do. */
export async function summarise(store: RedisHistory, span: SummarisedSpan): Promise<void> {
  const { hostIds, partitions, start, end } = span;
  const common = { index: 1, lifetimeMs: RETENTION_MS };
  for (let partition = 0; partition < partitions; partition++) {
    const own = hostIds.filter((_, i) => i % partitions === partition);
    const summaries = store.summariesOf(partition, LOG);
    for (let window = start; window < end; window += WINDOW)
      if (!(await summaries.make({ ...common, window, hostIds: () => own })))
        throw new Error(`window ${window} of partition ${partition} has no summary`);
    const isKnown = (): boolean => true;
    for (let hour = Math.ceil(start / HOUR) * HOUR; hour + HOUR <= end; hour += HOUR)
      if (!(await summaries.makeHour({ ...common, hour, isKnown })))
        throw new Error(`hour ${hour} of partition ${partition} has no rollups`);
  }
}
