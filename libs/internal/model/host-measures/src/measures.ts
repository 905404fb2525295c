/** The measures of a machine, and their metrics in each source. */

export type MeasureId = 'cpu' | 'memory' | 'load' | 'network' | 'space' | 'disk' | 'uptime';

/** `agent` stands for reports, and `exporter` for the imported series of node exporter. */
export type Source = 'agent' | 'exporter';

/**
 * Reduces the series of a host to one value.
 *
 * - `busy`: the share of CPU time that is not idle.
 * - `used`: the highest utilization. The names are the size, the available part and optionally the free part.
 * - `gauge`: the highest value.
 * - `rate`: the sum of the rates of all names.
 * - `age`: the seconds since a Unix time.
 */
export type Formula = 'busy' | 'used' | 'gauge' | 'rate' | 'age';

export interface SourceMetrics {
  readonly formula: Formula;
  readonly names: readonly [string, ...string[]];
  /** PromQL matchers for the series that count. */
  readonly matchers?: readonly string[];
  /** The only label that distinguishes the counters of a target. Other labels distinguish senders. */
  readonly perLabel?: string;
  /** A gauge that is 1 for each series to skip. */
  readonly skipIf?: string;
}

export interface MeasureMetrics {
  readonly agent: SourceMetrics & { readonly formula: Exclude<Formula, 'age'> };
  readonly exporter: SourceMetrics;
}

export interface Measure extends MeasureMetrics {
  readonly id: MeasureId;
  readonly title: string;
  /** A `percent` value is a fraction from 0 to 1. */
  readonly unit: 'percent' | 'number' | 'bytes-per-second' | 'seconds';
}

export const IDLE_MODES: readonly string[] = ['idle', 'iowait'];
export const LOOPBACK_DEVICES: readonly string[] = ['lo', 'lo0'];

// The agent omits these devices when it collects. Node exporter reports them, so queries omit them by name.
/** Their traffic also passes a physical interface, or stays on the machine. */
const VIRTUAL_INTERFACES = [
  '(bond|team|br|virbr|vmbr|vlan|vxlan|tun|tap|wg|tailscale|ifb|dummy|vnet|fwbr|fwln|fwpr).*',
  '(veth|docker|podman|lxc|lxdbr|cali|cbr|cilium|cni|flannel|kube-|nodelocaldns|azv|gke).*',
  'eni[0-9a-f]{11}',
  '.+[.][0-9]+',
];
/** Devices that are layered over a disk or memory, removable media, and partitions. */
const STACKED_DISKS = [
  '(dm-|md|drbd|zd|bcache|loop|ram|zram|fd|sr|nvme[0-9]+c).*',
  '([hsv]d[a-z]+|.*[0-9]p)[0-9]+',
];
/** Memory, images, and network file systems, which would alert on every client. */
const FOREIGN_FILE_SYSTEMS = [
  '.*tmpfs|ramfs|rootfs|nsfs|autofs|efivarfs|overlay|squashfs|erofs|iso9660|udf',
  'nfs4?|cifs|smb.*|ceph|9p|afs|lustre|gpfs|beegfs|fuse.*',
];

function except(label: string, patterns: readonly string[]): string {
  return `${label}!~"${patterns.join('|')}"`;
}

export const MEASURE_BY_ID: Readonly<Record<MeasureId, Measure>> = {
  cpu: {
    id: 'cpu',
    title: 'CPU busy',
    unit: 'percent',
    agent: { formula: 'busy', names: ['cpu_seconds_total'] },
    exporter: { formula: 'busy', names: ['node_cpu_seconds_total'] },
  },
  memory: {
    id: 'memory',
    title: 'Memory used',
    unit: 'percent',
    agent: { formula: 'used', names: ['memory_total_bytes', 'memory_available_bytes'] },
    exporter: { formula: 'used', names: ['node_memory_MemTotal_bytes', 'node_memory_MemAvailable_bytes'] },
  },
  load: {
    id: 'load',
    title: 'Load (1 min)',
    unit: 'number',
    agent: { formula: 'gauge', names: ['load1'] },
    exporter: { formula: 'gauge', names: ['node_load1'] },
  },
  network: {
    id: 'network',
    title: 'Network',
    unit: 'bytes-per-second',
    agent: {
      formula: 'rate',
      names: ['network_receive_bytes_total', 'network_transmit_bytes_total'],
      matchers: [except('device', LOOPBACK_DEVICES)],
    },
    exporter: {
      formula: 'rate',
      names: ['node_network_receive_bytes_total', 'node_network_transmit_bytes_total'],
      matchers: [except('device', [...LOOPBACK_DEVICES, ...VIRTUAL_INTERFACES])],
      perLabel: 'device',
    },
  },
  space: {
    id: 'space',
    title: 'Disk space used',
    unit: 'percent',
    agent: {
      formula: 'used',
      names: ['filesystem_size_bytes', 'filesystem_available_bytes', 'filesystem_free_bytes'],
    },
    exporter: {
      formula: 'used',
      names: ['node_filesystem_size_bytes', 'node_filesystem_avail_bytes', 'node_filesystem_free_bytes'],
      matchers: [except('fstype', FOREIGN_FILE_SYSTEMS)],
      skipIf: 'node_filesystem_readonly',
    },
  },
  disk: {
    id: 'disk',
    title: 'Disk I/O',
    unit: 'bytes-per-second',
    agent: { formula: 'rate', names: ['disk_read_bytes_total', 'disk_written_bytes_total'] },
    exporter: {
      formula: 'rate',
      names: ['node_disk_read_bytes_total', 'node_disk_written_bytes_total'],
      matchers: [except('device', STACKED_DISKS)],
      perLabel: 'device',
    },
  },
  uptime: {
    id: 'uptime',
    title: 'Uptime',
    unit: 'seconds',
    agent: { formula: 'gauge', names: ['uptime_seconds'] },
    exporter: { formula: 'age', names: ['node_boot_time_seconds'] },
  },
};

/** All measures, the default first. */
export const MEASURES: readonly Measure[] = Object.values(MEASURE_BY_ID);

export function findMeasure(id: string | undefined): Measure | undefined {
  return MEASURES.find((measure) => measure.id === id);
}

/** Treats any metric as a measure with the same name in both sources. */
export function customMeasure(name: string, formula: 'gauge' | 'rate'): MeasureMetrics {
  const matchers = formula === 'rate' ? [except('mode', IDLE_MODES), except('device', LOOPBACK_DEVICES)] : [];
  return {
    agent: { formula, names: [name], matchers: ['job="ringwatch"', ...matchers] },
    exporter: { formula, names: [name], matchers: ['job!="ringwatch-system"', ...matchers] },
  };
}
