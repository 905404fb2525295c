/** The series and queries of the benchmark `query cpu`. The series are the same on every machine. */
import type { Labels } from '@ringwatch/metrics';
import type { ApiRequest } from '../src/prometheus/api-client.ts';
import type { ExportedSeries } from '../src/prometheus/machine-series.ts';

const SERIES_PER_TARGET = 500;
const RANGE_SECONDS = 1_800;
const MODES = ['idle', 'user', 'system', 'iowait', 'irq', 'softirq', 'nice', 'steal'];

/** `level` is constant for a series, and `jitter` differs for each sample. Both lie in [0, 1). */
type Curve = (level: number, jitter: number, seconds: number) => number;

const constant: Curve = (level) => 2 ** 34 * Math.ceil(1 + 3 * level);
const load: Curve = (level, jitter) => Math.round(10_000 * level + 50 * jitter) / 100;
const memory: Curve = (level, jitter) => 4_096 * Math.round(2 ** 20 * (1 + level) + 512 * jitter);
const events: Curve = (level, jitter, seconds) => Math.round((seconds + jitter) * (10 + 300 * level));
const cpuTime: Curve = (level, jitter, seconds) => Math.round((seconds + jitter) * (2 + 20 * level)) / 100;

function noiseOf(seed: number): number {
  return Math.abs(Math.sin(seed) * 1e6) % 1;
}

/** Series like those of a node exporter. Counters are zero at `originMs`. */
export function nodeSeries(originMs: number): ExportedSeries[] {
  const series: ExportedSeries[] = [];
  const add = (name: string, curve: Curve, labels: Labels = {}): void => {
    const position = series.length;
    const valueAt = (timeMs: number, target: number): number => {
      const seed = target * SERIES_PER_TARGET + position;
      const seconds = (timeMs - originMs) / 1_000;
      return curve(noiseOf(seed), noiseOf(seed + seconds), seconds);
    };
    series.push({ labels: { ...labels, __name__: name, job: 'node' }, valueAt });
  };
  add('up', () => 1);
  add('node_load1', load);
  add('node_memory_MemTotal_bytes', constant);
  add('node_memory_MemAvailable_bytes', memory);
  for (const mode of MODES)
    for (let cpu = 0; cpu < 8; cpu++) add('node_cpu_seconds_total', cpuTime, { cpu: String(cpu), mode });
  for (let i = 0; i < 80; i++)
    add('node_scrape_collector_duration_seconds', i % 2 === 0 ? load : constant, { collector: String(i) });
  for (let i = 0; i < 48; i++) {
    const isActive = i % 2 === 0;
    add(`node_memory_area${i}_bytes`, isActive ? memory : constant);
    for (const device of ['sda', 'sdb', 'eth0', 'eth1'])
      add(`node_device_event${i}_total`, isActive ? events : constant, { device });
  }
  for (let i = series.length; i < SERIES_PER_TARGET; i++)
    add(`node_netstat_counter${i}`, i % 2 === 0 ? events : constant);
  return series;
}

/** The requests by name. `end` is in Unix seconds. */
export function importedQueries(end: number, target: number): Record<string, ApiRequest> {
  const span = { start: (end - RANGE_SECONDS).toFixed(3), end: end.toFixed(3) };
  const host = `{instance="node-${target}:9100"}`;
  const instant = (query: string): ApiRequest => ({ path: 'query', params: { query, time: span.end } });
  const cpuByMode = (matchers: string): ApiRequest => ({
    path: 'query_range',
    params: { query: `sum by (mode) (rate(node_cpu_seconds_total${matchers}[5m]))`, ...span, step: 30 },
  });
  return {
    '1+1': instant('1+1'),
    'selector without a match': instant('unknown_metric'),
    'load of one host': instant(`node_load1${host}`),
    'up of all hosts': instant('up'),
    'memory ratio of all hosts': instant('node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes'),
    'busy hosts': instant('avg by (instance) (rate(node_cpu_seconds_total{mode="idle"}[5m])) < 0.1'),
    'top 10 by average load': instant('topk(10, avg_over_time(node_load1[30m]))'),
    "one host's CPU rate by mode": cpuByMode(host),
    'fleet CPU rate by mode': cpuByMode(''),
    'instances of one metric': {
      path: 'label/instance/values',
      params: { ...span, 'match[]': 'node_load1' },
    },
    'metric names': { path: 'label/__name__/values', params: span },
  };
}
