import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import { hasWords } from '../alerts/active-alerts.ts';
import { QueryChart } from '../chart/query-chart.tsx';
import { QueryNotes } from '../chart/query-notes.tsx';
import { refreshMsFor } from '../chart/query-steps.ts';
import { secondsOfRange, type HostRoute } from '../route.ts';
import { FindField } from '../shell/find-field.tsx';
import { byRelevance, SeriesQueries, type SeriesChart } from './series-queries.ts';
import { SCRAPE_SECONDS, type ImportedMetrics } from './use-host-metrics.ts';

export interface SeriesChartsProps {
  readonly route: HostRoute;
  readonly metrics: ImportedMetrics;
  /** If true, the reports have system metrics, so the overview is left out. */
  readonly hasSystemCharts?: boolean;
  /** Shown between the overview and the metrics. */
  readonly children?: ComponentChildren;
}

/** The heading above the charts of the metrics. */
export const IMPORTED_METRICS_ID = 'imported-metrics';
/** Each chart polls a query, so further charts load only on request. */
const CHARTS_PER_PAGE = 12;
const CHART_HEIGHT = 150;

/** One chart per imported metric of a host, after an overview if the host runs node exporter. */
export function SeriesCharts({ route, metrics, hasSystemCharts, children }: SeriesChartsProps): JSX.Element {
  const { range, find = '' } = route;
  const { polled, byName, kinds, warnings, step, window } = metrics;
  const [count, setCount] = useState(CHARTS_PER_PAGE);
  const queries = new SeriesQueries(byName, window, kinds);
  const overview = hasSystemCharts ? [] : queries.overview();
  const names = [...byName.keys()].filter((name) => hasWords(find, [name])).sort(byRelevance);
  const chart = (shape: SeriesChart): JSX.Element => (
    <QueryChart
      key={shape.id}
      {...shape}
      height={CHART_HEIGHT}
      rangeSeconds={secondsOfRange(range)}
      refreshMs={refreshMsFor(Math.max(step, SCRAPE_SECONDS / 2))}
    />
  );
  return (
    <>
      {overview.length > 0 && (
        <>
          <h2 class="visually-hidden">System</h2>
          <div class="charts main">{overview.map(chart)}</div>
        </>
      )}
      {children}
      <h2 id={IMPORTED_METRICS_ID}>
        Imported metrics <span class="muted">{polled.value && names.length}</span>
      </h2>
      <div class="toolbar">
        <FindField route={route} placeholder="Metric name" />
      </div>
      <QueryNotes polled={polled} warnings={warnings} />
      {polled.loading && byName.size === 0 && <p class="muted">Loading …</p>}
      {!polled.loading && polled.value && names.length === 0 && (
        <p class="muted" role="status">
          {byName.size === 0 ? 'The host has no samples in the time shown.' : 'No metric matches.'}
        </p>
      )}
      <div class="charts metric-charts">
        {names.slice(0, count).map((name) => chart(queries.chartOf(name)))}
      </div>
      {names.length > count && (
        <p>
          <button type="button" class="button" onClick={() => setCount(count + CHARTS_PER_PAGE)}>
            Show more of the other {names.length - count} metrics
          </button>
        </p>
      )}
    </>
  );
}
