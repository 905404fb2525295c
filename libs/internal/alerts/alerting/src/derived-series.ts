/**
 * The series that one evaluation of a rule produces, with the names and labels that Prometheus gives them.
 */
import { Fault } from '@ringwatch/kernel';
import { formatSeriesKey } from '@ringwatch/metrics';
import { METRIC_NAME } from '@ringwatch/promql';
import { ownerOfSeries, PART_LABEL } from '@ringwatch/samples';
import { isReportedAs, ownLabelsOf, stateOf, type Alerts, type RuleSample } from './rule-state.ts';
import type { AlertLabels, Rule } from './rule.ts';

export interface DerivedSample extends Pick<RuleSample, 'value' | 'histogram'> {
  readonly hostId: string;
}

/** By canonical series key. */
export type DerivedSeries = ReadonlyMap<string, DerivedSample>;

/**
 * Returns the series of a recording rule. Its labels override the sample's, and an empty value removes one.
 * @throws {Fault} `out_of_range` above the rule's limit; `failed_precondition` if two series have equal
 *   labels, or a series has a reserved label.
 */
export function recordedSeries(rule: Rule, samples: readonly RuleSample[]): DerivedSeries {
  if (samples.length > rule.limit) {
    const detail =
      `the rule yields more series than its limit of ${rule.limit}; ` +
      'aggregate or narrow the expression, or raise the limit';
    throw new Fault('out_of_range', detail, { reason: 'series_limit' });
  }
  const series = new Map<string, DerivedSample>();
  const hasLabels = Object.keys(rule.labels).length > 0;
  for (const sample of samples) {
    const labels = hasLabels ? { ...sample.labels, ...rule.labels } : sample.labels;
    const { key, hostId } = identify(rule.name, labels, isReportedAs(labels, sample));
    if ((labels[PART_LABEL] ?? '') !== '') {
      const detail = `the rule yields the series ${key}, whose label "${PART_LABEL}" is reserved; rename it`;
      throw new Fault('failed_precondition', detail, { reason: 'invalid_recording_rule' });
    }
    if (series.has(key)) {
      const detail = `the rule yields the series ${key} more than once; keep a label that distinguishes them`;
      throw new Fault('failed_precondition', detail, { reason: 'duplicate_series' });
    }
    series.set(key, { hostId, value: sample.value, histogram: sample.histogram });
  }
  return series;
}

/** Returns one `ALERTS` series with the value 1 for each pending or firing alert. */
export function alertSeries(alerts: Alerts): DerivedSeries {
  const series = new Map<string, DerivedSample>();
  for (const alert of alerts.values()) {
    const alertstate = stateOf(alert);
    if (alertstate === 'resolved') continue;
    const { key, hostId } = identify('ALERTS', { ...ownLabelsOf(alert), alertstate }, alert.isReported);
    series.set(key, { hostId, value: 1 });
  }
  return series;
}

function identify(
  name: string,
  all: AlertLabels,
  isReported: boolean | undefined,
): { readonly key: string; readonly hostId: string } {
  const labels: AlertLabels = METRIC_NAME in all ? { ...all, [METRIC_NAME]: '' } : all;
  return { key: formatSeriesKey(name, labels), hostId: ownerOfSeries((label) => labels[label], isReported) };
}
