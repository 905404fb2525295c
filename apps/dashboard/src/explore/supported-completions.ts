/** Removes the experimental features of Prometheus from the editor's completions: the brokers refuse them. */
import type { Completion } from '@codemirror/autocomplete';
import type { CompleteStrategy } from '@prometheus-io/codemirror-promql';

const EXPERIMENTAL_NAMES = new Set(
  `double_exponential_smoothing end fill fill_left fill_right histogram_quantiles info limit_ratio limitk
  mad_over_time range sort_by_label sort_by_label_desc start start_timestamp step ts_of_first_over_time
  ts_of_last_over_time ts_of_max_over_time ts_of_min_over_time`.split(/\s+/),
);

export function onlySupported(strategy: CompleteStrategy): CompleteStrategy {
  return {
    async promQL(context) {
      const result = await strategy.promQL(context);
      return result && { ...result, options: result.options.filter(isSupported) };
    },
  };
}

/** A metric, a label or a label value may have the name of an experimental function. */
function isSupported({ label, type }: Pick<Completion, 'label' | 'type'>): boolean {
  const isSyntax = type === 'function' || type === 'keyword';
  return !isSyntax || !EXPERIMENTAL_NAMES.has(label);
}
