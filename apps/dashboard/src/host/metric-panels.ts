/** Creates a chart for each metric that no standard chart uses: custom metrics and system details. */
import { isCounter } from '@ringwatch/metrics';
import { unitOf } from '../format/units.ts';
import { readable, type Panel, type PanelSeries } from './panel.ts';
import type { IndexedSeries, SeriesIndex } from './series-index.ts';

/** Name prefixes of the agent's system metrics. All other metrics are custom. */
const SYSTEM_PREFIXES = [
  'agent_',
  'boot_time_',
  'conntrack_',
  'context_switches_',
  'cpu_',
  'disk_',
  'filesystem_',
  'forks_',
  'interrupts_',
  'load',
  'md_broken',
  'md_disks',
  'md_state',
  'meminfo_',
  'memory_',
  'netstat_',
  'network_',
  'open_files_limit',
  'processes_',
  'sockstat',
  'swap_',
  'systemd_service_restart_',
  'systemd_unit',
  'tcp_connections',
  'tcp_sent_segments_',
  'textfile_',
  'timex_',
  'uname_',
  'uptime_',
  'vmstat_',
];

/** The metrics of the sections and the table of programs, each with a label of the agent's series, if any. */
const SECTION_METRICS: Readonly<Record<string, string>> = {
  cgroup_cpu_ratio: 'name',
  cgroup_info: 'name',
  cgroup_memory_bytes: 'name',
  cgroup_read_bytes_per_second: 'name',
  cgroup_written_bytes_per_second: 'name',
  filesystem_inodes: 'mountpoint',
  filesystem_inodes_free: 'mountpoint',
  open_files: '',
  pressure_stall_seconds_total: 'resource',
  process_group_cpu_ratio: 'name',
  process_group_program_cpu_ratio: 'program',
  process_group_program_resident_bytes: 'program',
  process_group_resident_bytes: 'name',
  program_cpu_ratio: 'program',
  program_read_bytes_per_second: 'program',
  program_resident_bytes: 'program',
  program_written_bytes_per_second: 'program',
  tcp_retransmitted_segments_total: '',
  tcp_sockets: 'state',
  temperature_celsius: 'chip',
};

/** Removes the series of the titled sections from `index`, and returns their keys. */
export function takeSectionKeys(index: SeriesIndex): string[] {
  return Object.entries(SECTION_METRICS).flatMap(([name, label]) =>
    index.take(name, ({ labels }) => label === '' || label in labels).map(({ key }) => key),
  );
}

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
