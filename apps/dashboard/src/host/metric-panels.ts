/** Creates a chart for each metric that no standard chart uses: custom metrics and system details. */
import { isCounter } from '@ringwatch/metrics';
import { unitOf } from '../format/units.ts';
import { readable, type Panel, type PanelSeries } from './panel.ts';
import type { IndexedSeries, SeriesIndex } from './series-index.ts';

/** Name prefixes of the agent's system metrics. All other metrics are custom. */
const SYSTEM_PREFIXES = [
  'agent_',
  'context_switches_',
  'cpu_',
  'disk_',
  'filesystem_',
  'forks_',
  'load',
  'memory_',
  'network_',
  'processes_',
  'swap_',
  'uptime_',
];

export interface MetricPanels {
  readonly custom: readonly Panel[];
  readonly system: readonly Panel[];
}

/** Returns one chart per metric name that remains in `index`. */
export function metricPanels(index: SeriesIndex): MetricPanels {
  const custom: Panel[] = [];
  const system: Panel[] = [];
  for (const name of index.names()) {
    const ofSystem = SYSTEM_PREFIXES.some((prefix) => name.startsWith(prefix));
    (ofSystem ? system : custom).push(panelOf(name, index.take(name)));
  }
  return { custom, system };
}

function panelOf(name: string, found: readonly IndexedSeries[]): Panel {
  const { shown, ...note } = readable(found);
  const series = shown.map(({ key, labels }, colour): PanelSeries => {
    return { label: labelOf(labels) || name, colour, read: (reader) => reader.read(key) };
  });
  return {
    id: `metric-${name}`,
    title: name,
    metric: name,
    ...note,
    unit: unitOf(name),
    kind: 'lines',
    rates: isCounter(name),
    series,
  };
}

/** Formats labels as in a query: `code="200" method="get"`. */
function labelOf(labels: Readonly<Record<string, string>>): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
    .join(' ');
}
