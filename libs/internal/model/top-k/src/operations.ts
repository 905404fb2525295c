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
