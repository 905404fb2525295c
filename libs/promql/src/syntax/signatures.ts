/** The argument and result types of every stable function of Prometheus 3. */
import type { ValueType } from './ast.ts';

export interface Signature {
  readonly args: readonly ValueType[];
  /** The numbers of arguments that a call may have. Further arguments have the type of the last. */
  readonly least: number;
  readonly most: number;
  readonly returns: 'scalar' | 'vector';
}

const TYPES: Readonly<Record<string, ValueType>> = { v: 'vector', m: 'matrix', s: 'scalar', t: 'string' };

/** By signature: a letter per argument, `?` if the last is optional, `*` if it repeats, and the result. */
const FUNCTIONS: Readonly<Record<string, string>> = {
  '>s': 'pi time',
  'v>s': 'scalar',
  's>v': 'vector',
  'v>v': `abs absent acos acosh asin asinh atan atanh ceil cos cosh deg exp floor histogram_avg
    histogram_count histogram_stddev histogram_stdvar histogram_sum ln log10 log2 rad sgn sin sinh
    sort sort_desc sqrt tan tanh timestamp`,
  'v?>v': 'day_of_month day_of_week day_of_year days_in_month hour minute month year',
  'vs>v': 'clamp_max clamp_min',
  'vs?>v': 'round',
  'vss>v': 'clamp',
  'sv>v': 'histogram_quantile',
  'ssv>v': 'histogram_fraction',
  'vtttt>v': 'label_replace',
  'vttt*>v': 'label_join',
  'm>v': `absent_over_time avg_over_time changes count_over_time delta deriv first_over_time idelta increase
    irate last_over_time max_over_time min_over_time present_over_time rate resets stddev_over_time
    stdvar_over_time sum_over_time`,
  'ms>v': 'predict_linear',
  'sm>v': 'quantile_over_time',
};

/** Prometheus accepts these functions and aggregations only with a feature flag. */
export const EXPERIMENTAL: ReadonlySet<string> = new Set(
  `double_exponential_smoothing end histogram_quantiles info limit_ratio limitk mad_over_time max_of min_of
  range sort_by_label sort_by_label_desc start start_timestamp step ts_of_first_over_time ts_of_last_over_time
  ts_of_max_over_time ts_of_min_over_time`.split(/\s+/),
);

export const SIGNATURES: ReadonlyMap<string, Signature> = new Map(
  Object.entries(FUNCTIONS).flatMap(([notation, names]) => {
    const [, letters = '', repeat, result] = /^(\w*)([?*]?)>(\w)$/.exec(notation) ?? [];
    const args = Array.from(letters, (letter) => TYPES[letter] as ValueType);
    const [least, most] = [args.length - (repeat === '' ? 0 : 1), repeat === '*' ? Infinity : args.length];
    const signature: Signature = { args, least, most, returns: result === 's' ? 'scalar' : 'vector' };
    return names.split(/\s+/).map((name) => [name, signature] as const);
  }),
);
