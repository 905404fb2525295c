/** Finds the faults of a machine with one query. Unlike an alert, a fault has no delay and no silence. */
import type { Select } from '@ringwatch/host-measures';
import type { QueryResult } from '../../chart/prometheus-api.ts';
import { naturalOrder } from '../../format/natural-order.ts';
import type { ChartTopic } from '../chart-topics.ts';
import { LOCAL_FILE_SYSTEMS } from './health-charts.ts';
import type { MachineSource } from './machine-source.ts';

export interface MachineFault {
  readonly title: string;
  readonly topic: ChartTopic;
  /** A `warn` state may be intended or over. */
  readonly tone: 'error' | 'warn';
  /** The units, arrays or mount points that have the fault. */
  readonly subjects: readonly string[];
}

interface FaultSpec extends Omit<MachineFault, 'subjects'> {
  readonly metric: string;
  /** The label that names a subject. */
  readonly by?: string;
  /** Returns a series for each subject that has the fault. */
  expr(select: Select, metric: string): string;
  /** Explains the value of a series. */
  detail?(value: number): string;
}

/** Restarts and kills count as a fault for this long. */
const RECENT_MINUTES = 15;

/** `increase` would extrapolate to a fraction of an event. */
function recentEvents(select: Select, metric: string): string {
  return `${select(metric)} - min_over_time(${select(metric)}[${RECENT_MINUTES}m]) > 0`;
}

function formatCount(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

const FAULTS: readonly FaultSpec[] = [
  {
    title: 'Failed unit',
    topic: 'units',
    tone: 'error',
    metric: 'node_systemd_unit_state',
    by: 'name',
    expr: (select, metric) => `${select(metric, 'state="failed"')} == 1`,
  },
  {
    title: 'Broken RAID array',
    topic: 'raid',
    tone: 'error',
    // Only the agent has this series.
    metric: 'node_md_broken',
    by: 'device',
    expr: (select, metric) => `${select(metric)} == 1`,
  },
  {
    title: 'Degraded RAID array',
    topic: 'raid',
    tone: 'error',
    metric: 'node_md_disks_required',
    by: 'device',
    expr: (select, metric) =>
      `${select(metric)} - ignoring (state) ${select('node_md_disks', 'state="active"')} > 0`,
    detail: (value) => `(${formatCount(value, 'disk')} missing)`,
  },
  {
    title: 'Read-only file system',
    topic: 'readonly',
    tone: 'warn',
    metric: 'node_filesystem_readonly',
    by: 'mountpoint',
    expr: (select, metric) => `${select(metric, ...LOCAL_FILE_SYSTEMS)} == 1`,
  },
  {
    title: 'Restarting service',
    topic: 'units',
    tone: 'warn',
    metric: 'node_systemd_service_restart_total',
    by: 'name',
    expr: recentEvents,
    detail: (value) => `(${formatCount(value, 'restart')} in ${RECENT_MINUTES} min)`,
  },
  {
    title: 'Out of memory',
    topic: 'oom',
    tone: 'warn',
    metric: 'node_vmstat_oom_kill',
    expr: recentEvents,
    detail: (value) => `${formatCount(value, 'kill')} in ${RECENT_MINUTES} min`,
  },
  {
    title: 'Clock',
    topic: 'clock',
    tone: 'warn',
    metric: 'node_timex_sync_status',
    expr: (select, metric) => `${select(metric)} == 0`,
    detail: () => 'not synchronised',
  },
];

/** Returns the query for the faults that the sources can show. It is empty if they can show none. */
export function formatFaultsQuery(sources: readonly MachineSource[]): string {
  const parts = FAULTS.flatMap((fault) => {
    const { title, metric, by = '' } = fault;
    const source = sources.find((each) => each.has(metric));
    if (source === undefined) return [];
    const found = source.expr(metric, (select) => fault.expr(select, metric));
    return [`label_replace(max by (${by}) (${found}), "fault", "${title}", "", "")`];
  });
  return parts.join(' or ');
}

/** Groups the result of {@link formatFaultsQuery} by fault, the most severe first. */
export function parseFaults({ series }: Pick<QueryResult, 'series'>): MachineFault[] {
  return FAULTS.flatMap((fault) => {
    const { title, topic, tone, by = '' } = fault;
    const subjects = series
      .filter(({ metric }) => metric['fault'] === title)
      .map(({ metric, values }) =>
        `${metric[by] ?? ''} ${fault.detail?.(Number(values[0]?.[1])) ?? ''}`.trim(),
      )
      .sort(naturalOrder);
    return subjects.length === 0 ? [] : [{ title, topic, tone, subjects }];
  });
}
