import { rateWindow, stepFor } from '@ringwatch/dashboards/internal/pages';
import { promqlString } from '@ringwatch/host-measures';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { hasWords } from '../alerts/active-alerts.ts';
import { QueryChart } from '../chart/query-chart.tsx';
import { QueryNotes } from '../chart/query-notes.tsx';
import { refreshMsFor, shownSpan } from '../chart/query-steps.ts';
import { measureSelectors } from '../chart/scrape-interval.ts';
import { usePolled } from '../chart/use-polled.ts';
import { secondsOfRange, type HostRoute } from '../route.ts';
import { FindField } from '../shell/find-field.tsx';
import { loadHostMetrics, type HostMetrics } from './host-series.ts';
import { byRelevance, SeriesQueries, type SeriesChart } from './series-queries.ts';

export interface SeriesChartsProps {
  readonly route: HostRoute;
  /** If true, the page charts the host's reports already, so their series are left out. */
  readonly hasReports: boolean;
  /** If true, the reports have system metrics, so the overview is left out. */
  readonly hasSystemCharts?: boolean;
}

/** The heading above the charts of the metrics. */
export const IMPORTED_METRICS_ID = 'imported-metrics';
/** Each chart polls a query, so further charts load only on request. */
const CHARTS_PER_PAGE = 12;
const CHART_HEIGHT = 150;
const NAMES_REFRESH_MS = 60_000;
/** The least interval. Rates over four times this value have two samples at Prometheus' default. */
const SCRAPE_SECONDS = 30;
/** PromQL's lookback: a chart can show a sample that is this much older than its range. */
const LOOKBACK_SECONDS = 300;

/** One chart per imported metric of a host, after an overview if the host runs node exporter. */
export function SeriesCharts({ route, hasReports, hasSystemCharts }: SeriesChartsProps): JSX.Element {
  const { hostId, frozen, range, find = '' } = route;
  const [count, setCount] = useState(CHARTS_PER_PAGE);
  const polled = usePolled(
    JSON.stringify(frozen ?? range),
    async (signal) => {
      const { start, end } = shownSpan(route);
      const more = hasReports ? ['job!="ringwatch"'] : [];
      const metrics = await loadHostMetrics(hostId, more, { start: start - LOOKBACK_SECONDS, end }, signal);
      const timing = { start, end, step: stepFor(end - start) };
      return { ...metrics, interval: await measureSelectors(probedSelectors(metrics), timing) };
    },
    frozen ? undefined : NAMES_REFRESH_MS,
  );
  const { byName = new Map<string, never>(), warnings = [], interval = 0 } = polled.value ?? {};
  const step = stepFor(frozen ? frozen.end - frozen.start : secondsOfRange(range));
  const queries = new SeriesQueries(byName, rateWindow(step, Math.max(SCRAPE_SECONDS, interval)));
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

/** Every scraped target has `up`. One counter stands for the series that arrive without it. */
function probedSelectors({ byName }: HostMetrics): string[] {
  const counter = [...byName.keys()].find((name) => name.endsWith('_total')) ?? '';
  return ['up', counter].flatMap((name) =>
    (byName.get(name) ?? []).map((matchers) => `{__name__=${promqlString(name)}, ${matchers.join(', ')}}`),
  );
}
