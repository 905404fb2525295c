/** The charts that a host's page draws only on request, or to explain a fault. */
import { MEASURE_BY_ID, type Select } from '@ringwatch/host-measures';
import type { Labels } from '../../chart/prometheus-api.ts';
import type { QueryChartProps } from '../../chart/query-chart.tsx';
import { shownName } from '../../shell/shown-name.ts';
import type { ChartTopic } from '../chart-topics.ts';
import type { MachineSource } from './machine-source.ts';

type Appearance = Pick<QueryChartProps, 'id' | 'title' | 'note' | 'unit' | 'full' | 'kind' | 'emptyText'> & {
  readonly topic: ChartTopic;
};

export type HealthChart = Appearance & Pick<QueryChartProps, 'queries'>;

interface ChartSpec extends Appearance {
  /** A source has the chart if it has one of these metrics. */
  readonly metrics: readonly string[];
  /** The labels that name a line. */
  readonly by?: readonly string[];
  /** One expression per query, by the word that ends the names of its lines. */
  readonly lines: Readonly<Record<string, (select: Select, window: string) => string>>;
  /** True if a section of the page already draws the agent's series. */
  readonly hasAgentSection?: true;
}

export const LOCAL_FILE_SYSTEMS: readonly string[] = MEASURE_BY_ID.space.exporter.matchers ?? [];
const PHYSICAL_INTERFACES = MEASURE_BY_ID.network.exporter.matchers ?? [];

function rateOf(name: string): ChartSpec['lines'][string] {
  return (select, window) => `rate(${select(name)}[${window}])`;
}

function sumOfDirections(counter: string): ChartSpec['lines'][string] {
  return (select, window) =>
    ['receive', 'transmit']
      .map((direction) => `rate(${select(`node_network_${direction}_${counter}_total`)}[${window}])`)
      .join(' + ');
}

function stalledShare(resource: string): ChartSpec['lines'][string] {
  return rateOf(`node_pressure_${resource}_waiting_seconds_total`);
}

const CHARTS: readonly ChartSpec[] = [
  {
    id: 'failed-units',
    topic: 'units',
    title: 'Failed units',
    unit: 'number',
    kind: 'stack',
    emptyText: 'No unit has failed in the time shown.',
    metrics: ['node_systemd_unit_state', 'node_systemd_units'],
    by: ['name'],
    lines: { '': (select) => `${select('node_systemd_unit_state', 'state="failed"')} == 1` },
  },
  {
    id: 'restarts',
    topic: 'units',
    title: 'Service restarts',
    note: 'in total',
    unit: 'number',
    emptyText: 'systemd has restarted no service.',
    metrics: ['node_systemd_service_restart_total'],
    by: ['name'],
    lines: { '': (select) => `${select('node_systemd_service_restart_total')} > 0` },
  },
  {
    id: 'raid',
    topic: 'raid',
    title: 'RAID disks',
    unit: 'number',
    metrics: ['node_md_disks'],
    by: ['device'],
    lines: {
      required: (select) => select('node_md_disks_required'),
      active: (select) => select('node_md_disks', 'state="active"'),
      failed: (select) => select('node_md_disks', 'state="failed"'),
    },
  },
  {
    id: 'readonly',
    topic: 'readonly',
    title: 'Read-only file systems',
    unit: 'number',
    kind: 'stack',
    emptyText: 'No file system is read-only in the time shown.',
    metrics: ['node_filesystem_readonly'],
    by: ['mountpoint', 'device'],
    lines: { '': (select) => `${select('node_filesystem_readonly', ...LOCAL_FILE_SYSTEMS)} == 1` },
  },
  {
    id: 'failing-file-systems',
    topic: 'readonly',
    title: 'Unreadable file systems',
    unit: 'number',
    kind: 'stack',
    emptyText: 'Every file system responds in the time shown.',
    metrics: ['node_filesystem_device_error'],
    by: ['mountpoint', 'device'],
    lines: { '': (select) => `${select('node_filesystem_device_error', ...LOCAL_FILE_SYSTEMS)} == 1` },
  },
  {
    id: 'oom',
    topic: 'oom',
    title: 'Out-of-memory kills',
    note: 'since boot',
    unit: 'number',
    metrics: ['node_vmstat_oom_kill'],
    lines: { kills: (select) => select('node_vmstat_oom_kill') },
  },
  {
    id: 'clock',
    topic: 'clock',
    title: 'Clock',
    note: '1 is synchronised',
    unit: 'number',
    full: 1,
    metrics: ['node_timex_sync_status'],
    lines: { synchronised: (select) => select('node_timex_sync_status') },
  },
  {
    id: 'clock-offset',
    topic: 'clock',
    title: 'Clock offset',
    unit: 'seconds',
    metrics: ['node_timex_offset_seconds'],
    lines: { offset: (select) => select('node_timex_offset_seconds') },
  },
  {
    id: 'swap',
    topic: 'swap',
    title: 'Swap',
    unit: 'bytes',
    metrics: ['node_memory_SwapTotal_bytes'],
    lines: {
      used: (select) => `${select('node_memory_SwapTotal_bytes')} - ${select('node_memory_SwapFree_bytes')}`,
      total: (select) => select('node_memory_SwapTotal_bytes'),
    },
  },
  {
    id: 'major-faults',
    topic: 'swap',
    title: 'Major page faults',
    unit: 'per-second',
    metrics: ['node_vmstat_pgmajfault'],
    lines: { faults: rateOf('node_vmstat_pgmajfault') },
  },
  {
    id: 'network-errors',
    topic: 'network-errors',
    title: 'Network errors',
    unit: 'per-second',
    metrics: ['node_network_receive_errs_total'],
    by: ['device'],
    lines: { errors: sumOfDirections('errs'), drops: sumOfDirections('drop') },
  },
  {
    id: 'links',
    topic: 'network-errors',
    title: 'Links',
    note: '1 is up',
    unit: 'number',
    full: 1,
    metrics: ['node_network_up'],
    by: ['device'],
    lines: { '': (select) => select('node_network_up', ...PHYSICAL_INTERFACES) },
  },
  {
    id: 'socket-overflows',
    topic: 'network-errors',
    title: 'Socket overflows',
    unit: 'per-second',
    metrics: ['node_netstat_TcpExt_ListenOverflows'],
    lines: {
      'TCP accept queue': rateOf('node_netstat_TcpExt_ListenOverflows'),
      'UDP receive buffer': rateOf('node_netstat_Udp_RcvbufErrors'),
    },
  },
  {
    id: 'conntrack',
    topic: 'conntrack',
    title: 'Tracked connections',
    unit: 'number',
    metrics: ['node_nf_conntrack_entries'],
    lines: {
      entries: (select) => select('node_nf_conntrack_entries'),
      limit: (select) => select('node_nf_conntrack_entries_limit'),
    },
  },
  {
    id: 'node:pressure',
    topic: 'pressure',
    title: 'Time stalled',
    unit: 'percent',
    hasAgentSection: true,
    metrics: ['node_pressure_cpu_waiting_seconds_total'],
    lines: { cpu: stalledShare('cpu'), memory: stalledShare('memory'), io: stalledShare('io') },
  },
  {
    id: 'node:inodes',
    topic: 'inodes',
    title: 'Inodes used',
    unit: 'percent',
    full: 1,
    hasAgentSection: true,
    metrics: ['node_filesystem_files'],
    by: ['mountpoint'],
    lines: {
      '': (select) => {
        const all = select('node_filesystem_files', ...LOCAL_FILE_SYSTEMS);
        return `1 - ${select('node_filesystem_files_free')} / (${all} > 0)`;
      },
    },
  },
  {
    id: 'node:open-files',
    topic: 'open-files',
    title: 'Open files',
    unit: 'number',
    hasAgentSection: true,
    metrics: ['node_filefd_allocated'],
    lines: { total: (select) => select('node_filefd_allocated') },
  },
  {
    id: 'node:temperature',
    topic: 'temperature',
    title: 'Temperatures',
    unit: 'celsius',
    hasAgentSection: true,
    metrics: ['node_hwmon_temp_celsius'],
    by: ['chip', 'sensor'],
    lines: { '': (select) => select('node_hwmon_temp_celsius') },
  },
];

/** Returns each chart from the first source that has its data. */
export function listHealthCharts(sources: readonly MachineSource[]): HealthChart[] {
  return CHARTS.flatMap(({ metrics, by = [], lines, hasAgentSection, ...appearance }) => {
    const source = sources.find((each) => metrics.some((name) => each.has(name)));
    const metric = metrics.find((name) => source?.has(name));
    if (source === undefined || metric === undefined) return [];
    if (hasAgentSection && source.kind === 'agent') return [];
    const queries = Object.entries(lines).map(([word, write]) => ({
      expr: `max by (${by.join(', ')}) (${source.expr(metric, (select) => write(select, source.window))})`,
      legend: (labels: Labels) =>
        shownName([...by.flatMap((name) => labels[name] ?? []), word].join(' ').trim()),
    }));
    return [{ ...appearance, queries }];
  });
}
