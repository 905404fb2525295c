/** The uses that rollups can serve, and their place in the request and the batches of a scan. */
import { isCounter, STATS } from '@ringwatch/metrics';
import type { RangeReduction } from '@ringwatch/promql/internal';
import { HOUR_MS, hourStartMs } from '@ringwatch/samples';
import type { TimeRange } from './expiry.ts';

/** Reports keep different statistics for gauges and for counters. */
export type SeriesKind = 'imported' | 'gauge' | 'counter';

interface Support {
  /** The kinds whose rollups serve the use after their samples have expired. */
  readonly expired: readonly SeriesKind[];
  /** The kinds whose rollups give the same bits as their samples. No sum does, because it is rounded. */
  readonly exact: readonly SeriesKind[];
}

const ALL: readonly SeriesKind[] = ['imported', 'gauge', 'counter'];
const WITH_EXTREMES: readonly SeriesKind[] = ['imported', 'gauge'];
const WITH_FIRST: readonly SeriesKind[] = ['imported', 'counter'];

/** By PromQL function. `labels` is a listing, and `summaries` is a typed query. */
const ROLLUP_USES = {
  labels: { expired: ALL, exact: [] },
  summaries: { expired: ['imported'], exact: [] },
  instant: { expired: ALL, exact: [] },
  rate: { expired: ALL, exact: ['imported'] },
  increase: { expired: ALL, exact: ['imported'] },
  irate: { expired: ALL, exact: [] },
  delta: { expired: ALL, exact: [] },
  resets: { expired: ['imported'], exact: [] },
  avg_over_time: { expired: WITH_EXTREMES, exact: [] },
  sum_over_time: { expired: WITH_EXTREMES, exact: [] },
  min_over_time: { expired: WITH_EXTREMES, exact: WITH_EXTREMES },
  max_over_time: { expired: WITH_EXTREMES, exact: WITH_EXTREMES },
  first_over_time: { expired: WITH_FIRST, exact: WITH_FIRST },
  last_over_time: { expired: ALL, exact: ALL },
  count_over_time: { expired: ALL, exact: ALL },
  present_over_time: { expired: ALL, exact: ALL },
} satisfies Record<string, Support>;

export type RollupUse = keyof typeof ROLLUP_USES;

export interface RollupRequest {
  readonly use: RollupUse;
  /** The ranges of the function. Without them, rollups replace no sample that is still stored. */
  readonly ranges?: Pick<RangeReduction, 'ends' | 'rangeMs'> | undefined;
}

/** The length of a row of `RollupPart.cells`. */
export const ROW_CELLS = 2 + STATS;

/** Some rollups of one host. */
export type RollupPart = {
  readonly keys: readonly string[];
  /** The ranges of the scan in which the host's samples may have expired. */
  readonly expired: readonly TimeRange[];
} & (
  | {
      readonly isImported: true;
      /** A rollup page with the series `keys`. */
      readonly page: Uint8Array;
      /** Bit h is set if the hour h of the page's day counts. */
      readonly hours: number;
    }
  | {
      readonly isImported: false;
      /**
       * Rows of a position in `keys`, the start of an hour in Unix seconds, and the statistics of a summary.
       */
      readonly cells: Float64Array;
    }
);

export function isRollupUse(name: string): name is RollupUse {
  return Object.hasOwn(ROLLUP_USES, name);
}

export function supportOf(use: RollupUse): Support {
  return ROLLUP_USES[use];
}

export function kindOfReported(key: string): SeriesKind {
  return isCounter(key) ? 'counter' : 'gauge';
}

/** The time in which a host had samples that expired before it had any rollup. It may be empty. */
export function beforeFirstRollup(firstSampleMs: number, firstRollupMs: number): TimeRange {
  const endMs = hourStartMs(firstRollupMs) > firstSampleMs ? firstRollupMs : firstSampleMs;
  return { start: firstSampleMs / 1_000, end: endMs / 1_000 };
}

/** Whether the use counts a fall as a reset, and adds the lost value. */
export function isForCounters(use: RollupUse): boolean {
  return use === 'rate' || use === 'increase' || use === 'irate';
}

export function rollupRequestOf(reduction: RangeReduction | undefined): RollupRequest | undefined {
  if (reduction === undefined || !isRollupUse(reduction.function)) return undefined;
  const { ends, rangeMs } = reduction;
  return {
    use: reduction.function,
    ranges: rangeMs >= HOUR_MS ? { ends, rangeMs } : undefined,
  };
}

export function hoursInPart(part: RollupPart): number {
  if (part.isImported) return part.hours.toString(2).replaceAll('0', '').length;
  return new Set(part.cells.filter((_, i) => i % ROW_CELLS === 1)).size;
}

/** The estimated size of a part in memory. */
export function sizeOfRollups(part: RollupPart): number {
  const keyBytes = part.keys.reduce((sum, { length }) => sum + 32 + length, 0);
  return keyBytes + (part.isImported ? part.page : part.cells).byteLength;
}

/**
 * Whether each range has either all or none of the times from `firstMs` to `lastMs`, and some range has them.
 */
export function isUncut(
  { ends, rangeMs }: NonNullable<RollupRequest['ranges']>,
  firstMs: number,
  lastMs: number,
): boolean {
  const hasEndIn = (fromMs: number, untilMs: number): boolean => {
    const step = fromMs <= ends.startMs ? 0 : Math.ceil((fromMs - ends.startMs) / ends.stepMs);
    return step < ends.count && ends.startMs + step * ends.stepMs < untilMs;
  };
  return (
    !hasEndIn(firstMs, lastMs) &&
    !hasEndIn(firstMs + rangeMs, lastMs + rangeMs) &&
    hasEndIn(lastMs, firstMs + rangeMs)
  );
}
