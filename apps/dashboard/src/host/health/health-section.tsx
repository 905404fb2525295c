import type { JSX } from 'preact';
import { QueryChart } from '../../chart/query-chart.tsx';
import { secondsOfRange, type HostRoute } from '../../route.ts';
import { TopicLink } from '../linked-chart.tsx';
import type { Health } from './use-health.ts';

const CHART_HEIGHT = 130;

export interface HealthSectionProps {
  readonly route: HostRoute;
  readonly health: Health;
}

/** Draws the charts of the faults and of the linked topic. Each polls a query, so the others are links. */
export function HealthSection({ route, health }: HealthSectionProps): JSX.Element | null {
  const { charts, faults, isUnknown } = health;
  if (charts.length === 0) return null;
  const topics = new Set([route.chart, ...faults.map(({ topic }) => topic)]);
  const drawn = charts.filter(({ topic }) => topics.has(topic));
  const firstOfTopics = charts.filter((chart) => chart === charts.find(({ topic }) => topic === chart.topic));
  const offered = firstOfTopics.filter(({ topic }) => !topics.has(topic));
  return (
    <>
      <h2>Health</h2>
      {isUnknown && <p class="muted">The query for failed units, arrays and file systems has failed.</p>}
      {drawn.length > 0 && (
        <div class="charts">
          {drawn.map((chart) => (
            <QueryChart
              key={chart.id}
              {...chart}
              height={CHART_HEIGHT}
              rangeSeconds={secondsOfRange(route.range)}
            />
          ))}
        </div>
      )}
      {offered.length > 0 && (
        <nav class="health-links" aria-label="More charts">
          <span class="muted">Show a chart:</span>
          {offered.map(({ id, topic, title }) => (
            <TopicLink key={id} class="button" to={{ ...route, chart: topic }}>
              {title}
            </TopicLink>
          ))}
        </nav>
      )}
    </>
  );
}
