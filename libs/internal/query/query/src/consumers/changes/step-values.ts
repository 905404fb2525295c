/** Reduces a series to one value per step: the mean of a gauge, or the rate of a counter. */
import { METRIC_NAME, type Series } from '@ringwatch/promql';
import { isCounterReset } from '@ringwatch/promql/internal';

/** The baseline ends where the range starts. Each includes its end, and excludes its start. */
export interface Periods {
  readonly baselineStartMs: number;
  readonly startMs: number;
  readonly endMs: number;
  readonly stepMs: number;
}

export interface ComparedSeries extends Series {
  /** Undefined if only its name and its values can tell. */
  readonly isCounter?: boolean;
}

/** Steps without a sample are omitted. */
export interface StepValues {
  readonly baseline: readonly number[];
  readonly range: readonly number[];
  /** The effect of one event on a step's value, or 0 if the samples are not whole numbers. */
  readonly resolution: number;
}

const HISTOGRAM_PART = /_(?:count|sum|bucket)$/;
const RISES_PER_RESET_MIN = 10;
const UNTYPED_RISES_MIN = 10;

/** Only `_total` is conclusive: `thread_count` is a gauge, and `node_vmstat_pgfault` is a counter. */
export function behavesAsCounter({ labels, values, isCounter }: ComparedSeries): boolean {
  if (isCounter !== undefined) return isCounter;
  const name = labels[METRIC_NAME] ?? '';
  if (name.endsWith('_total')) return true;
  let rises = 0;
  let falls = 0;
  for (let i = 1; i < values.length; i++) {
    const difference = (values[i] as number) - (values[i - 1] as number);
    if (difference > 0) rises++;
    if (difference < 0) falls++;
  }
  if (HISTOGRAM_PART.test(name)) return rises > Math.max(1, falls * RISES_PER_RESET_MIN);
  return falls === 0 && rises >= Math.max(UNTYPED_RISES_MIN, values.length / 2);
}

/** A counter's increase between two samples belongs to the step of the later sample. */
export function reduceToSteps({ timestamps, values }: Series, isRate: boolean, periods: Periods): StepValues {
  const stepOf = (i: number): number =>
    Math.ceil(((timestamps[i] ?? Infinity) - periods.startMs) / periods.stepMs);
  const baseline: number[] = [];
  const range: number[] = [];
  let sum = 0;
  let weight = 0;
  let totalWeight = 0;
  for (let i = isRate ? 1 : 0; i < values.length; i++) {
    const value = values[i] as number;
    if (isRate) {
      const previous = values[i - 1] as number;
      sum += isCounterReset(previous, value) ? value : value - previous;
      weight += ((timestamps[i] as number) - (timestamps[i - 1] as number)) / 1_000;
    } else {
      sum += value;
      weight++;
    }
    const step = stepOf(i);
    if (step === stepOf(i + 1)) continue;
    const period = step > 0 ? range : baseline;
    period.push(sum / weight);
    totalWeight += weight;
    sum = 0;
    weight = 0;
  }
  const oneEvent = isRate ? (baseline.length + range.length) / totalWeight : 1;
  return { baseline, range, resolution: values.every(Number.isInteger) ? oneEvent : 0 };
}
