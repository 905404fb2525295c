/** The requests of the current pages with their default settings, and of two charts. */
import { alignSteps, stepFor } from '@ringwatch/dashboards';
import { hostIdOf } from '../../src/fleet/host-models.ts';
import { importFrom } from './checkout.ts';
import { queryRange, queryRanking, queryReports, type Page } from './client.ts';
import { GROUP_LABEL, HOUR, SHOWN_HOST } from './history.ts';

/** The ranges of the rows in seconds, each with the step that the host page chooses for it. */
export const HOST_STEPS: ReadonlyMap<number, number> = new Map([
  [HOUR, 5],
  [6 * HOUR, 30],
  [24 * HOUR, 120],
  [168 * HOUR, 900],
]);
const TOP_HOSTS = 10;
/** The host page reads this many steps beyond each end of its range. */
const HOST_MARGIN_STEPS = 2.5;
const GRAFANA_STEP_SECONDS = 120;

/** The range that a page shows, in Unix seconds, and the size of the fleet. */
export interface View {
  readonly start: number;
  readonly end: number;
  readonly hostCount: number;
}

/** Each checkout gets the requests of its own pages. */
export async function fleetPage(view: View, checkout: string): Promise<Page> {
  const { overviewRequest, planOverview } = await importFrom(checkout, '@ringwatch/dashboards');
  const { MEASURE_BY_ID } = await importFrom(checkout, '@ringwatch/host-measures');
  const plan = planOverview({
    measure: MEASURE_BY_ID.cpu,
    worst: 'max',
    rangeSeconds: view.end - view.start,
    isFixed: false,
    hostCount: view.hostCount,
    importedCount: 0,
    isAgentOnly: true,
    intervalSeconds: 1,
    by: [GROUP_LABEL],
  });
  return (endpoint) => queryRange(endpoint, overviewRequest(plan, alignSteps(view, plan.step)));
}

export async function topPage(view: View, checkout: string): Promise<Page> {
  const library = await importFrom(checkout, '@ringwatch/dashboards');
  const { historyStep, hostFilters, LARGE_HOSTS, planTop, rankingRequests } = library;
  const step = historyStep(view);
  const source = { kind: 'measure', text: 'cpu' } as const;
  const plan = planTop(
    { source, function: 'avg', order: 'top', labels: [] },
    step,
    view.hostCount > LARGE_HOSTS,
  );
  const { current, earlier } = rankingRequests(plan, TOP_HOSTS, view);
  return async (endpoint) => {
    const [hostIds] = await Promise.all([queryRanking(endpoint, current), queryRanking(endpoint, earlier)]);
    for (const hosts of hostFilters(hostIds))
      await queryRange(endpoint, { query: plan.history(hosts), ...alignSteps(view, step) });
  };
}

export function hostPage(view: View): Page {
  const step = HOST_STEPS.get(view.end - view.start) as number;
  const start = view.start - HOST_MARGIN_STEPS * step;
  const end = view.end + HOST_MARGIN_STEPS * step + 0.001;
  const aligned = { start: Math.floor(start / step) * step, end: Math.ceil(end / step) * step };
  const range = step >= 60 ? { ...aligned, closed: 'end' } : { start, end };
  const query = { host: hostIdOf(SHOWN_HOST), ...range, step, layout: 'columns' };
  return (endpoint) => queryReports(endpoint, query);
}

export function cpuByMode(view: View): Page {
  return modeChart('5m', view, stepFor(view.end - view.start));
}

/** Grafana's window is the step plus a scrape interval, so every window cuts a minute. */
export function grafanaPanel(view: View): Page {
  return modeChart('135s', view, GRAFANA_STEP_SECONDS);
}

function modeChart(window: string, view: View, step: number): Page {
  const query = `avg by (mode) (rate(cpu_seconds_total[${window}]))`;
  return (endpoint) => queryRange(endpoint, { query, ...alignSteps(view, step) });
}
