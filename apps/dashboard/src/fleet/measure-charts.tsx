import type { JSX } from 'preact';
import {
  hostFilters,
  INSTANT_STEP_MAX_SECONDS,
  omitsDownAt,
  rateWindow,
  stepFor,
} from '@ringwatch/dashboards';
import { measureExpr, type HostFilter, type MeasureMetrics } from '@ringwatch/host-measures';
import { frozen } from '../chart/chart-time.ts';
import type { Labels } from '../chart/prometheus-api.ts';
import { QueryChart } from '../chart/query-chart.tsx';
import { shownName } from '../shell/shown-name.ts';
import { TREND_METRICS } from './fleet-trend.ts';
import { UNSTATED_INTERVAL_MS } from './host-status.ts';

const STEP_SECONDS = 5;

export interface MeasureChartsProps {
  readonly hostIds: readonly string[];
  readonly rangeSeconds: number;
}

/** The charts of a small fleet from queries: one per measure, with one line per host. */
export function MeasureCharts({ hostIds, rangeSeconds }: MeasureChartsProps): JSX.Element {
  const step = stepFor(frozen.value ? frozen.value.end - frozen.value.start : rangeSeconds);
  const window = rateWindow(step, UNSTATED_INTERVAL_MS / 1_000);
  const valuesOf = (metric: MeasureMetrics, hosts: HostFilter): string => {
    const options = { window, hosts, omitsDown: omitsDownAt(step) };
    const means = measureExpr(metric, options);
    const instants = measureExpr(metric, { ...options, isInstant: true });
    if (step > INSTANT_STEP_MAX_SECONDS || instants === means) return means;
    // After a change of labels, the mean continues the line until the new series have two samples.
    return `${instants} or on (instance) (${means})`;
  };
  const legend = (labels: Labels): string => shownName(labels['instance'] ?? '');
  return (
    <section aria-label="Charts of these hosts" class="trend">
      <h2 class="visually-hidden">Charts</h2>
      <div class="charts main">
        {TREND_METRICS.map((metric) => (
          <QueryChart
            key={metric.id}
            id={`trend-${metric.id}`}
            title={metric.title}
            unit={metric.unit}
            full={metric.full}
            rangeSeconds={rangeSeconds}
            stepMin={STEP_SECONDS}
            queries={hostFilters(hostIds).map((hosts) => ({
              expr: valuesOf(metric, hosts),
              legend,
            }))}
          />
        ))}
      </div>
    </section>
  );
}
