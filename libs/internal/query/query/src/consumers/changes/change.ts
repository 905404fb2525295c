/** Turns the departure of one series into an entry of the ranking. */
import { formatLabels, type Labels, type Series } from '@ringwatch/promql';
import { findDeparture, type Departure } from './departure.ts';
import type { ComparedSeries, Periods } from './step-values.ts';

export interface Change extends Departure {
  readonly hostId: string;
  readonly labels: Labels;
  /** The PromQL expression that charts the compared values. */
  readonly expr: string;
}

export interface Scored {
  /** Absent if the series has too few samples for a score. */
  readonly departure?: Departure;
  readonly change?: Change;
}

/** Otherwise the cores of a machine, or the buckets of a histogram, would fill a host's ranking. */
export const SERIES_PER_METRIC_MAX = 3;
/** A steady trend scores about 1.6 with the default baseline. */
const SCORE_MIN = 2;
/** Senders batch their samples for up to this long. */
const IN_FLIGHT_MS = 60_000;
/** A window of this many intervals has two samples despite jitter. */
const WINDOW_INTERVALS = 2.5;

export class ChangeScorer {
  constructor(
    readonly periods: Periods,
    private readonly nowMs: number,
  ) {}

  /** @param series has only usable samples, and at least one. */
  score(hostId: string, series: ComparedSeries): Scored {
    const departure = findDeparture(series, this.periods, this.nowMs - IN_FLIGHT_MS);
    if (departure === undefined) return {};
    if (departure.score < SCORE_MIN) return { departure };
    const expr = formatChartQuery(series, departure.isRate, this.periods.stepMs);
    return { departure, change: { hostId, labels: series.labels, ...departure, expr } };
  }
}

/** A plain selector would miss a spike between two steps of a chart, and bridge missing samples. */
export function formatChartQuery({ labels, timestamps }: Series, isRate: boolean, stepMs: number): string {
  const spanMs = (timestamps.at(-1) as number) - (timestamps[0] as number);
  const intervalMs = spanMs / Math.max(1, timestamps.length - 1);
  const windowSeconds = Math.ceil(Math.max(stepMs, WINDOW_INTERVALS * intervalMs) / 1_000);
  return `${isRate ? 'rate' : 'avg_over_time'}(${formatLabels(labels)}[${windowSeconds}s])`;
}
