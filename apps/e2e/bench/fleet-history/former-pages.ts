/** The requests of the fleet page of release 0.4.0, which has no library that builds them. */
import { alignSteps, stepFor } from '@ringwatch/dashboards';
import { queryRange, type Page } from './client.ts';
import { GROUP_LABEL } from './history.ts';
import type { View } from './pages.ts';

const LARGE_HOSTS = 300;
const INSTANT_STEP_MAX_SECONDS = 15;

function formatWindow(step: number, intervalSeconds: number): string {
  return `${Math.max(60, step + intervalSeconds, 4 * intervalSeconds)}s`;
}

/** Returns the four queries of the fleet page: the median, the 95th percentile, the worst, and the groups. */
export function formerFleetCharts(view: View): Page[] {
  const step = stepFor(view.end - view.start);
  const name = step <= INSTANT_STEP_MAX_SECONDS ? 'irate' : 'rate';
  const rate = (matchers: string): string =>
    `${name}(cpu_seconds_total${matchers}[${formatWindow(step, 1)}])`;
  const idle = rate('{mode=~"idle|iowait"}');
  const busyBy = (by: string): string =>
    view.hostCount > LARGE_HOSTS
      ? `clamp_min(1 - sum by (${by}) (avg by (${by}, mode) (${idle})), 0)`
      : `1 - sum by (${by}) (${idle}) / (sum by (${by}) (${rate('')}) > 0)`;
  const queries = [
    `quantile(0.5, ${busyBy('instance')})`,
    `quantile(0.95, ${busyBy('instance')})`,
    `max(${busyBy('instance')})`,
    `avg by (${GROUP_LABEL}) (${busyBy(`instance, ${GROUP_LABEL}`)})`,
  ];
  const steps = alignSteps(view, step);
  return queries.map((query) => (endpoint, signal) => queryRange(endpoint, { query, ...steps }, signal));
}

export function formerFleetPage(view: View): Page {
  const charts = formerFleetCharts(view);
  return (endpoint) => Promise.all(charts.map((chart) => chart(endpoint)));
}
