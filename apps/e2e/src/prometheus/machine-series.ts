/** The series of a synthetic machine with node exporter, as far as the host measures select them. */
import type { Labels } from '@ringwatch/metrics';

export interface ExportedSeries {
  readonly labels: Labels;
  readonly valueAt: (timeMs: number, target: number) => number;
}

/** The utilizations are fractions from 0 to 1. */
export interface Machine {
  readonly cores: number;
  readonly cpu: number;
  readonly memory: number;
  readonly space: number;
}

export const HEALTHY: Machine = { cores: 2, cpu: 0.2, memory: 0.4, space: 0.3 };
export const STRAINED: Machine = { cores: 2, cpu: 1, memory: 0.95, space: 0.96 };

const GIB = 2 ** 30;
const BOOT_SECONDS = Math.floor(Date.now() / 1_000) - 3 * 86_400;

/** The load differs in every scrape. The physical interface moves 200 B/s, and the disk 400 B/s. */
export function machineSeries({ cores, cpu, memory, space }: Machine): ExportedSeries[] {
  const series: ExportedSeries[] = [];
  const add = (name: string, value: (uptime: number) => number, labels: Labels = {}): void => {
    const valueAt = (timeMs: number): number => value(timeMs / 1_000 - BOOT_SECONDS);
    series.push({ labels: { ...labels, __name__: name }, valueAt });
  };
  const modes = { user: cpu, idle: 1 - cpu, system: 0, iowait: 0, irq: 0, softirq: 0, nice: 0, steal: 0 };
  for (const [mode, share] of Object.entries(modes))
    for (let core = 0; core < cores; core++)
      add('node_cpu_seconds_total', (uptime) => uptime * share, { cpu: String(core), mode });
  add('go_goroutines', () => 8);
  add('node_boot_time_seconds', () => BOOT_SECONDS);
  add('node_load1', (uptime) => cores * cpu + (Math.round(uptime) % 97) / 100);
  add('node_memory_MemTotal_bytes', () => 16 * GIB);
  add('node_memory_MemAvailable_bytes', () => 16 * GIB * (1 - memory));
  for (const device of ['eth0', 'lo', 'docker0'])
    for (const way of ['receive', 'transmit'])
      add(`node_network_${way}_bytes_total`, (uptime) => 100 * uptime, { device });
  for (const device of ['sda', 'dm-0'])
    for (const way of ['read', 'written'])
      add(`node_disk_${way}_bytes_total`, (uptime) => 200 * uptime, { device });
  const mounts = [
    { mountpoint: '/', fstype: 'ext4', used: space },
    { mountpoint: '/boot', fstype: 'ext4', used: 0.1 },
    { mountpoint: '/run', fstype: 'tmpfs', used: 1 },
  ];
  for (const { used, ...labels } of mounts) {
    add('node_filesystem_size_bytes', () => 110 * GIB, labels);
    add('node_filesystem_free_bytes', () => (110 - 100 * used) * GIB, labels);
    add('node_filesystem_avail_bytes', () => (100 - 100 * used) * GIB, labels);
    add('node_filesystem_readonly', () => 0, labels);
  }
  return series;
}
