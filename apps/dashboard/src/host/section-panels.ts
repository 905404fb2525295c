/** The charts of the titled sections of a host's page. This module loads only for a host that has them. */
import type { Unit } from '../format/units.ts';
import { SERIES_MAX } from '../chart/chart-shape.ts';
import type { Column } from '../chart/columns.ts';
import type { ChartTopic } from './chart-topics.ts';
import { shareOf, type ColumnReader } from './column-reader.ts';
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
}

type Line = Omit<PanelSeries, 'colour'>;

const ONE_CORE = 'of a core';
const INODES = 'filesystem_inodes';
const SECTIONS: Readonly<Record<string, readonly ChartSpec[]>> = {
  'Busiest processes': [
    {
      metric: 'process_group_cpu_ratio',
      programs: 'process_group_program_cpu_ratio',
      title: 'CPU by process',
      unit: 'percent',
      note: ONE_CORE,
      legend: ['name'],
    },
    {
      metric: 'process_group_resident_bytes',
      programs: 'process_group_program_resident_bytes',
      title: 'Memory by process',
      unit: 'bytes',
      legend: ['name'],
    },
  ],
  'Services and containers': [
    { metric: 'cgroup_cpu_ratio', title: 'CPU by cgroup', unit: 'percent', note: ONE_CORE, legend: ['name'] },
    { metric: 'cgroup_memory_bytes', title: 'Memory by cgroup', unit: 'bytes', legend: ['name'] },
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
  return Object.entries(SECTIONS)
    .map(([title, charts]) => ({
      title,
      panels: charts.flatMap((chart) => panelOf(chart, index, reader) ?? []),
    }))
    .filter(({ panels }) => panels.length > 0);
}

function panelOf(chart: ChartSpec, index: SeriesIndex, ranked: ColumnReader): Panel | undefined {
  const { metric, topic, title, unit, legend } = chart;
  const found = index.take(metric);
  if (found.length === 0) return undefined;
  const programs = chart.programs === undefined ? [] : index.take(chart.programs);
  const lines = found.flatMap(({ key, labels }) => {
    const line: Line = {
      label:
        legend.flatMap((name) => labels[name] ?? []).join(' ') || Object.values(labels).join(' ') || 'total',
      read: (reader) => (metric === INODES ? inodesUsed(reader, key) : reader.read(key)),
    };
    const parts = programs.filter((program) => program.labels['name'] === labels['name']);
    return parts.length === 0 ? [line] : splitByProgram(line, parts, ranked);
  });
  const highest = new Set(
    lines
      .map((line) => ({ line, peak: peakOf(line.read(ranked)) }))
      .sort((a, b) => b.peak - a.peak)
      .slice(0, SERIES_MAX)
      .map(({ line }) => line),
  );
  const series = lines
    .filter((line) => highest.has(line))
    .map((line, colour): PanelSeries => ({ ...line, colour }));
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
  return { id: `metric-${metric}`, metric, rates: metric.endsWith('_total'), ...shape };
}

/** The sum remains only for the times without programs, such as those before an upgrade of the agent. */
function splitByProgram(sum: Line, programs: readonly IndexedSeries[], ranked: ColumnReader): Line[] {
  const lines = programs.map(({ key, labels }): Line => ({
    label: labels['program'] ?? '',
    read: (reader) => reader.read(key),
  }));
  const readUnsplit = (reader: ColumnReader): Column => {
    const columns = lines.map((line) => line.read(reader));
    return sum
      .read(reader)
      .map((value, at) => (columns.some((column) => column[at] !== null) ? null : value));
  };
  const hasUnsplit = readUnsplit(ranked).some((value) => value !== null);
  return hasUnsplit ? [...lines, { ...sum, read: readUnsplit }] : lines;
}

function inodesUsed(reader: ColumnReader, key: string): Column {
  const free = reader.read(key.replace(INODES, `${INODES}_free`));
  return shareOf(free, reader.read(key)).map((share) => (share === null ? null : 1 - share));
}

function peakOf(column: Column): number {
  return column.reduce<number>((peak, value) => Math.max(peak, value ?? peak), -Number.MAX_VALUE);
}
