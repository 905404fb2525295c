import { expect, test } from 'vitest';
import { SERIES_MAX, SOLID_LINES_MAX } from '../chart/chart-shape.ts';
import { formatValue } from '../format/units.ts';
import { ColumnReader } from './column-reader.ts';
import { HostWindow } from './host-window.ts';
import { takeSectionKeys } from './metric-panels.ts';
import { sectionsOf } from './section-panels.ts';
import { SeriesIndex } from './series-index.ts';

/** The legend entries of a host whose counters rose from zero to `metrics` in one second. */
function legendsOf(metrics: Readonly<Record<string, number>>): string[] {
  const window = new HostWindow();
  const zeros = Object.fromEntries(Object.keys(metrics).map((key) => [key, 0]));
  window.merge([
    { timestamp: 1, metrics: zeros },
    { timestamp: 2, metrics },
  ]);
  const reader = new ColumnReader(window);
  const keys = takeSectionKeys(new SeriesIndex(Object.keys(metrics)));
  return sectionsOf(keys, reader).flatMap(({ title, panels }) =>
    panels.flatMap(({ series, unit }) =>
      series.map(({ label, read }) => `${title}: ${label} ${formatValue(read(reader).at(-1), unit)}`),
    ),
  );
}

test('each metric is drawn in its section, with its unit', () => {
  const legends = legendsOf({
    'process_group_cpu_ratio{name="nginx"}': 1.5,
    'process_group_resident_bytes{name="nginx"}': 2_048,
    'cgroup_cpu_ratio{kind="service",name="db"}': 0.25,
    'cgroup_memory_bytes{kind="service",name="db"}': 1_024,
    'pressure_stall_seconds_total{kind="some",resource="io"}': 0.5,
    'filesystem_inodes{mountpoint="/"}': 10,
    'filesystem_inodes_free{mountpoint="/"}': 4,
    open_files: 900,
    'tcp_sockets{state="listen"}': 7,
    tcp_retransmitted_segments_total: 3,
    'temperature_celsius{chip="nvme",sensor="Composite"}': 41.5,
  });
  expect(legends).toEqual([
    'Busiest processes: nginx 150 %',
    'Busiest processes: nginx 2.00 KiB',
    'Services and containers: db 25 %',
    'Services and containers: db 1.00 KiB',
    'Saturation: io some 50 %',
    'Saturation: / 60 %',
    'Saturation: total 900',
    'TCP: listen 7',
    'TCP: total 3.00/s',
    'Temperatures: nvme Composite 41.5 °C',
  ]);
});

test('the programs among the processes named MainThread replace their sum', () => {
  const legends = legendsOf({
    'process_group_cpu_ratio{name="MainThread"}': 0.75,
    'process_group_cpu_ratio{name="nginx"}': 0.1,
    'process_group_program_cpu_ratio{name="MainThread",program="node api.js"}': 0.5,
    'process_group_program_cpu_ratio{name="MainThread",program="node mailer.js"}': 0.25,
  });
  expect(legends).toEqual([
    'Busiest processes: node api.js 50 %',
    'Busiest processes: node mailer.js 25 %',
    'Busiest processes: nginx 10 %',
  ]);
});

test('a chart with too many lines draws the highest, not the first by name', () => {
  const entries = Array.from({ length: 30 }, (_, i) => [`cgroup_memory_bytes{name="s${i}"}`, i]);
  const legends = legendsOf(Object.fromEntries(entries));
  expect([legends.length, legends.at(-1)]).toEqual([SERIES_MAX, 'Services and containers: s29 29 B']);
});

test("another sender's metric of the same name stays a custom metric", () => {
  expect(legendsOf({ 'temperature_celsius{room="lab"}': 21, temperature_celsius: 20 })).toEqual([]);
});

test('programs replace the sums by name, and a container has its title', () => {
  const legends = legendsOf({
    'process_group_cpu_ratio{name="python3"}': 0.75,
    'program_cpu_ratio{program="python3 a.py",user="ann"}': 0.5,
    'program_cpu_ratio{program="sh",user="ann"}': 0.25,
    'program_cpu_ratio{program="sh",user="root"}': 0.1,
    'program_cpu_ratio{container="3f2a",program="sh",user="root"}': 0.05,
    'cgroup_cpu_ratio{kind="container",name="3f2a"}': 1,
    'cgroup_info{kind="container",name="3f2a",title="cache"}': 1,
  });
  expect(legends).toEqual([
    'Busiest processes: sh in cache 5.0 %',
    'Busiest processes: python3 a.py 50 %',
    'Busiest processes: sh (ann) 25 %',
    'Busiest processes: sh (root) 10 %',
    'Services and containers: cache 100 %',
  ]);
});

test('each line has its own colour, and the highest lines are solid whatever their names', () => {
  const metrics = Object.fromEntries(
    Array.from({ length: SERIES_MAX }, (_, i) => [`cgroup_memory_bytes{name="s${i}"}`, i]),
  );
  const window = new HostWindow();
  window.merge([{ timestamp: 1, metrics }]);
  const [section] = sectionsOf(Object.keys(metrics), new ColumnReader(window));
  const { series } = section!.panels[0]!;
  expect(new Set(series.map(({ colour }) => colour)).size).toBe(SERIES_MAX);
  const dashed = series.filter(({ colour }) => colour >= SOLID_LINES_MAX);
  expect(dashed.map(({ label }) => label)).toEqual(['s0', 's1', 's2', 's3']);
});
