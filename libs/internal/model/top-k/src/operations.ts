/** The operations of the kernels. An operation's position in its list is its number in C++. */
export const RANGE_FUNCTIONS = [
  'rate',
  'increase',
  'delta',
  'irate',
  'idelta',
  'avg_over_time',
  'sum_over_time',
  'min_over_time',
  'max_over_time',
  'count_over_time',
  'present_over_time',
  'first_over_time',
  'last_over_time',
] as const;
export type RangeFunction = (typeof RANGE_FUNCTIONS)[number];

export const GROUP_FUNCTIONS = ['sum', 'avg', 'min', 'max', 'count'] as const;
export type GroupFunction = (typeof GROUP_FUNCTIONS)[number];

/** What a range function needs of the samples between two bounds of its ranges: see cpp/condense.h. */
export const CONDENSATIONS = ['edges', 'falls', 'last-two', 'sum', 'min', 'max'] as const;
export type Condensation = (typeof CONDENSATIONS)[number];

const CONDENSATION_OF: Partial<Record<RangeFunction, Condensation>> = {
  rate: 'falls',
  increase: 'falls',
  irate: 'last-two',
  idelta: 'last-two',
  avg_over_time: 'sum',
  sum_over_time: 'sum',
  min_over_time: 'min',
  max_over_time: 'max',
};

export function condensationOf(name: RangeFunction): Condensation {
  return CONDENSATION_OF[name] ?? 'edges';
}

export const STEPS_MAX = 16_384;

/** A range function at `steps` times. Step i covers (t - rangeMs, t] for t = startMs + i * stepMs. */
export interface RangeSpec {
  readonly function: RangeFunction;
  /** At most {@link STEPS_MAX}. */
  readonly steps: number;
  readonly startMs: number;
  /** Not negative. */
  readonly stepMs: number;
  readonly rangeMs: number;
}
