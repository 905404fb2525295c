import type { JSX } from 'preact';
import { measureExpr } from '@ringwatch/host-measures';
import type { Labels } from '../chart/prometheus-api.ts';
import { hostFilters, rateWindow } from '../chart/promql-text.ts';
import { QueryChart } from '../chart/query-chart.tsx';
import { RANGES } from '../route.ts';
import { shownName } from '../shell/shown-name.ts';
import { TREND_METRICS } from './fleet-trend.ts';
import { UNSTATED_INTERVAL_MS } from './host-status.ts';

const RATES = { window: rateWindow(0, UNSTATED_INTERVAL_MS / 1_000), isInstant: true };
const STEP_SECONDS = 5;

/** The charts of a small fleet that has imported series: one query per measure, with one line per host. */
export function MeasureCharts({ hostIds }: { readonly hostIds: readonly string[] }): JSX.Element {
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
            rangeSeconds={RANGES['5m']}
            stepMin={STEP_SECONDS}
            queries={hostFilters(hostIds).map((hosts) => ({
              expr: measureExpr(metric, { ...RATES, hosts }),
              legend,
            }))}
          />
        ))}
      </div>
    </section>
  );
}
