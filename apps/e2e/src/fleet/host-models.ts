/** Synthetic agents and node exporters. A value is a cheap function of its host, series and step. */
import { formatSeriesKey, type Labels } from '@ringwatch/metrics';

/** `level` is constant for a series, and `noise` differs for each sample. Both are 31-bit integers. */
type Curve = (level: number, noise: number, step: number) => number;

export interface SeriesModel {
  readonly name: string;
  readonly labels: Labels;
  readonly curve: Curve;
}

export interface HostModel {
  readonly job: string;
  readonly intervalMs: number;
  /** The series of a metric are adjacent. About half of the series never change. */
  readonly series: readonly SeriesModel[];
  /** A metric with one series per host. */
  readonly load: string;
}

/** The hosts that one query of a check selects. */
const RACK_HOSTS = 100;
const CPU_MODES = ['idle', 'user', 'system', 'iowait', 'softirq', 'irq', 'nice', 'steal'];
const BUSY_MODES = 5;

const zero: Curve = () => 0;
const size: Curve = () => 2 ** 35;
const load: Curve = (level, noise) => ((level % 300) + (noise % 60)) / 100;
const free: Curve = (level, noise) => 4_096 * (2 ** 22 + (level % 2 ** 21) + (noise % 600));
const events: Curve = (level, noise, step) =>
  (level % 2 ** 24) + step * (300 + (level % 4_000)) + (noise % 300);
const seconds: Curve = (level, noise, step) => ((level % 2 ** 20) + step * 16 + (noise % 16)) / 100;
const latency: Curve = (_level, noise) => (noise % 1e6) / 1e9;

function family(name: string, label: string, count: number, curveOf: (i: number) => Curve): SeriesModel[] {
  return Array.from({ length: count }, (_, i) => ({
    name,
    labels: { [label]: `${label}${i}` },
    curve: curveOf(i),
  }));
}

function common(prefix: string, cores: number): SeriesModel[] {
  const times = Array.from({ length: cores }, (_, cpu) =>
    CPU_MODES.map((mode, i) => ({
      name: `${prefix}cpu_seconds_total`,
      labels: { cpu: String(cpu), mode },
      curve: i < BUSY_MODES ? seconds : zero,
    })),
  );
  return [
    ...[1, 5, 15].map((minutes) => ({ name: `${prefix}load${minutes}`, labels: {}, curve: load })),
    ...times.flat(),
    ...family(`${prefix}filesystem_size_bytes`, 'mountpoint', 3, () => size),
    ...family(`${prefix}filesystem_free_bytes`, 'mountpoint', 3, () => free),
    ...family(`${prefix}network_receive_bytes_total`, 'device', 2, () => events),
    ...family(`${prefix}network_transmit_bytes_total`, 'device', 2, () => events),
  ];
}

const everyThird = (curve: Curve) => (i: number) => (i % 3 === 0 ? curve : zero);

/** An agent has 158 series, and 8 more for each core. */
export function createAgentModel(cores: number): HostModel {
  return {
    job: 'ringwatch',
    intervalMs: 1_000,
    load: 'load1',
    series: [
      ...common('', cores),
      { name: 'memory_total_bytes', labels: {}, curve: size },
      { name: 'memory_available_bytes', labels: {}, curve: free },
      ...family('filesystem_available_bytes', 'mountpoint', 3, () => free),
      ...family('process_group_cpu_ratio', 'name', 10, () => load),
      ...family('meminfo_bytes', 'field', 50, everyThird(free)),
      ...family('netstat_total', 'field', 80, everyThird(events)),
    ],
  };
}

/** 190 series every second. */
export const AGENT = createAgentModel(4);

/** 1,000 series every 15 s. */
export const EXPORTER: HostModel = {
  job: 'node',
  intervalMs: 15_000,
  load: 'node_load1',
  series: [
    ...common('node_', 24),
    { name: 'node_memory_MemTotal_bytes', labels: {}, curve: size },
    { name: 'node_memory_MemAvailable_bytes', labels: {}, curve: free },
    ...family('node_filesystem_avail_bytes', 'mountpoint', 3, () => free),
    ...family('node_scrape_collector_duration_seconds', 'collector', 50, () => latency),
    ...Array.from({ length: 74 }, (_, i) =>
      family(`node_device_event${i}_total`, 'device', 10, everyThird(events)),
    ).flat(),
  ],
};

/** A multiplicative hash with two rounds. */
export function scramble(seed: number): number {
  const once = Math.imul(seed ^ (seed >>> 15), 0x2c1b3c6d);
  const twice = Math.imul(once ^ (once >>> 12), 0x297a2d39);
  return (twice ^ (twice >>> 15)) >>> 1;
}

export function valueOf(model: HostModel, host: number, series: number, step: number): number {
  const level = scramble(1 + host * model.series.length + series);
  return (model.series[series] as SeriesModel).curve(level, scramble(level + step), step);
}

/** Returns the keys in the model's order. The names of its processes give each real agent its own schema. */
export function listReportKeys({ series }: HostModel, host: number): string[] {
  return series.map(({ name, labels }) =>
    formatSeriesKey(name, labels['name'] === 'name0' ? { name: `service${host}` } : labels),
  );
}

export function hostIdOf(host: number): string {
  return `host-${String(host).padStart(5, '0')}`;
}

export function rackOf(host: number): string {
  return `rack-${Math.floor(host / RACK_HOSTS)}`;
}

/** The labels that all series of a host have. */
export function targetLabelsOf({ job }: HostModel, host: number): Labels {
  return { instance: hostIdOf(host), job, rack: rackOf(host) };
}
