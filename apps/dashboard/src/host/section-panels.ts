/** The charts of the titled sections of a host's page. This module loads only for a host that has them. */
import type { Unit } from '../format/units.ts';
import { SERIES_MAX, SOLID_LINES_MAX } from '../chart/chart-shape.ts';
import type { Column } from '../chart/columns.ts';
import type { ChartTopic } from './chart-topics.ts';
import { shareOf, sumOf, type ColumnReader } from './column-reader.ts';
import type { Panel, PanelSeries } from './panel.ts';
import { SeriesIndex, type IndexedSeries } from './series-index.ts';

export interface Section {
  readonly title: string;
  readonly panels: readonly Panel[];
}

interface ChartSpec {
  readonly metric: string;
  readonly topic?: ChartTopic;
  readonly title: string;
  readonly unit: Unit;
  readonly note?: string;
  /** The labels whose values name a line. */
  readonly legend: readonly string[];
  /** The metric that splits some of the series by program. */
  readonly programs?: string;
  /** The metric that replaces both at the times at which the agent reports it. */
  readonly successor?: string;
}

type Line = Omit<PanelSeries, 'colour'>;
/** The names of containers, by their ids. */
type Titles = ReadonlyMap<string, string>;

const ONE_CORE = 'of a core';
const INODES = 'filesystem_inodes';
const SECTIONS: Readonly<Record<string, readonly ChartSpec[]>> = {
  'Busiest processes': [
    {
      metric: 'process_group_cpu_ratio',
      programs: 'process_group_program_cpu_ratio',
      successor: 'program_cpu_ratio',
      title: 'CPU by process',
      unit: 'percent',
      note: ONE_CORE,
      legend: ['name'],
    },
    {
      metric: 'process_group_resident_bytes',
      programs: 'process_group_program_resident_bytes',
      successor: 'program_resident_bytes',
      title: 'Memory by process',
      unit: 'bytes',
      legend: ['name'],
    },
    {
      metric: 'program_written_bytes_per_second',
      title: 'Disk writes by process',
      unit: 'bytes-per-second',
      legend: ['program'],
    },
  ],
  'Services and containers': [
    { metric: 'cgroup_cpu_ratio', title: 'CPU by cgroup', unit: 'percent', note: ONE_CORE, legend: ['name'] },
    { metric: 'cgroup_memory_bytes', title: 'Memory by cgroup', unit: 'bytes', legend: ['name'] },
    {
      metric: 'cgroup_written_bytes_per_second',
      title: 'Disk writes by cgroup',
      unit: 'bytes-per-second',
      legend: ['name'],
    },
  ],
  Saturation: [
    {
      metric: 'pressure_stall_seconds_total',
      topic: 'pressure',
      title: 'Time stalled',
      unit: 'percent',
      legend: ['resource', 'kind'],
    },
    { metric: INODES, topic: 'inodes', title: 'Inodes used', unit: 'percent', legend: ['mountpoint'] },
    { metric: 'open_files', topic: 'open-files', title: 'Open files', unit: 'number', legend: [] },
  ],
  TCP: [
    { metric: 'tcp_sockets', title: 'Sockets by state', unit: 'number', legend: ['state'] },
    {
      metric: 'tcp_retransmitted_segments_total',
      title: 'Retransmitted segments',
      unit: 'per-second',
      legend: [],
    },
  ],
  Temperatures: [
    {
      metric: 'temperature_celsius',
      topic: 'temperature',
      title: 'Sensors',
      unit: 'celsius',
      legend: ['chip', 'device', 'sensor'],
    },
  ],
};

/** Returns the sections that have series. @param reader ranks the lines of a chart that has too many. */
export function sectionsOf(keys: readonly string[], reader: ColumnReader): Section[] {
  const index = new SeriesIndex(keys);
  const titles = new Map(
    index
      .take('cgroup_info')
      .flatMap(({ labels: { name, title } }) => (name && title ? [[name, title] as const] : [])),
  );
  return Object.entries(SECTIONS)
    .map(([title, charts]) => ({
      title,
      panels: charts.flatMap((chart) => panelOf(chart, index, reader, titles) ?? []),
    }))
    .filter(({ panels }) => panels.length > 0);
}

function panelOf(
  chart: ChartSpec,
  index: SeriesIndex,
  ranked: ColumnReader,
  titles: Titles,
): Panel | undefined {
  const { metric, topic, title, unit, legend } = chart;
  const found = index.take(metric);
  const successors = chart.successor === undefined ? [] : index.take(chart.successor);
  if (found.length + successors.length === 0) return undefined;
  const programs = chart.programs === undefined ? [] : index.take(chart.programs);
  const own = found.flatMap((series) => {
    const { key, labels } = series;
    const name = legend.flatMap((label) => labels[label] ?? []).join(' ');
    const line: Line = {
      label:
        nameProgram(series, found, titles) ??
        titles.get(name) ??
        (name || Object.values(labels).join(' ') || 'total'),
      read: (reader) => (metric === INODES ? inodesUsed(reader, key) : reader.read(key)),
    };
    const parts = programs.filter((program) => program.labels['name'] === labels['name']);
    return replaceLines([line], parts, titles);
  });
  const rates = metric.endsWith('_total');
  // An ended series keeps its key, and would use up a colour. A rate gets its value with the next report.
  const lines = replaceLines(own, successors, titles).filter((line) => rates || hasValue(line.read(ranked)));
  const series = selectHighest(lines, ranked);
  const notes = [chart.note ?? [], lines.length > SERIES_MAX ? `top ${SERIES_MAX}` : []];
  const shape = {
    topic,
    title,
    unit,
    kind: 'lines',
    note: notes.flat().join(', ') || undefined,
    series,
  } as const;
  if (metric === INODES) return { id: 'inodes', full: 1, ...shape };
  const drawn = successors.length > 0 && chart.successor ? chart.successor : metric;
  return { id: `metric-${metric}`, metric: drawn, rates, ...shape };
}

/**
 * Keeps the lines with the highest peaks, and gives the very highest the distinct, solid colours. Within
 * each group the colours follow the names, so that a change of ranks does not swap them.
 */
function selectHighest(lines: readonly Line[], ranked: ColumnReader): PanelSeries[] {
  const byPeak = lines
    .map((line) => ({ line, peak: peakOf(line.read(ranked)) }))
    .sort((a, b) => b.peak - a.peak)
    .map(({ line }) => line);
  const groups = [byPeak.slice(0, SOLID_LINES_MAX), byPeak.slice(SOLID_LINES_MAX, SERIES_MAX)];
  const byColour = groups.flatMap((group) => lines.filter((line) => group.includes(line)));
  return lines
    .filter((line) => byColour.includes(line))
    .map((line) => ({ ...line, colour: byColour.indexOf(line) }));
}

/** The user is part of the name only if several users run the program. */
function nameProgram(
  series: IndexedSeries,
  all: readonly IndexedSeries[],
  titles: Titles,
): string | undefined {
  const { program, user, container } = series.labels;
  if (program === undefined) return undefined;
  const name = container === undefined ? program : `${program} in ${titles.get(container) ?? container}`;
  const isShared = all.some(
    ({ labels }) =>
      labels['program'] === program && labels['container'] === container && labels['user'] !== user,
  );
  return isShared && user !== undefined ? `${name} (${user})` : name;
}

/** The sums remain only for the times without programs, such as those before an upgrade of the agent. */
function replaceLines(sums: Line[], programs: readonly IndexedSeries[], titles: Titles): Line[] {
  if (programs.length === 0) return sums;
  const lines = programs.map((series): Line => ({
    label: nameProgram(series, programs, titles) ?? '',
    read: (reader) => reader.read(series.key),
  }));
  const keys = programs.map(({ key }) => key);
  const id = `sum of ${keys.join()}`;
  const remaining = sums.map((sum): Line => {
    const read = (reader: ColumnReader): Column => {
      const replaced = reader.once(id, () => sumOf(keys.map((key) => reader.read(key)).filter(hasValue)));
      return sum.read(reader).map((value, at) => (typeof replaced[at] === 'number' ? null : value));
    };
    return { ...sum, read };
  });
  return [...lines, ...remaining];
}

function hasValue(column: Column): boolean {
  return column.some((value) => value !== null);
}

function inodesUsed(reader: ColumnReader, key: string): Column {
  const free = reader.read(key.replace(INODES, `${INODES}_free`));
  return shareOf(free, reader.read(key)).map((share) => (share === null ? null : 1 - share));
}

function peakOf(column: Column): number {
  return column.reduce<number>((peak, value) => Math.max(peak, value ?? peak), -Number.MAX_VALUE);
}
