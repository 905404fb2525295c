/**
 * The agent's sources that list all their subjects, such as mounts or processes. While a report has the value
 * 1 for a source, a series of that source that the report lacks has ended.
 */
import { formatSeriesKey } from './series-key.ts';

export const SOURCE_COMPLETE_METRIC = 'agent_source_complete';

const perDirection = (suffix: string): string[] => [
  `network_receive_${suffix}`,
  `network_transmit_${suffix}`,
];

/** Exact names, because text files may use the same prefixes. */
const METRICS_BY_SOURCE: Readonly<Record<string, readonly string[]>> = {
  diskstats: [
    'disk_reads_total',
    'disk_reads_merged_total',
    'disk_read_bytes_total',
    'disk_read_seconds_total',
    'disk_writes_total',
    'disk_writes_merged_total',
    'disk_written_bytes_total',
    'disk_write_seconds_total',
    'disk_io_in_flight',
    'disk_io_seconds_total',
    'disk_io_weighted_seconds_total',
  ],
  filesystems: [
    'filesystem_size_bytes',
    'filesystem_free_bytes',
    'filesystem_available_bytes',
    'filesystem_inodes',
    'filesystem_inodes_free',
    'filesystem_readonly',
    'filesystem_device_error',
  ],
  network: ['bytes_total', 'packets_total', 'errors_total', 'drops_total'].flatMap(perDirection),
  links: ['network_up', 'network_carrier', 'network_mtu_bytes', 'network_speed_bytes'],
  processes: [
    'process_group_cpu_ratio',
    'process_group_resident_bytes',
    'process_group_program_cpu_ratio',
    'process_group_program_resident_bytes',
    'program_cpu_ratio',
    'program_resident_bytes',
    'program_read_bytes_per_second',
    'program_written_bytes_per_second',
  ],
  cgroups: [
    'cgroup_cpu_ratio',
    'cgroup_memory_bytes',
    'cgroup_read_bytes_per_second',
    'cgroup_written_bytes_per_second',
    'cgroup_info',
  ],
  systemd: ['systemd_unit_state', 'systemd_service_restart_total'],
  raid: ['md_broken', 'md_disks', 'md_disks_required', 'md_state'],
};

/** The key of each source's series {@link SOURCE_COMPLETE_METRIC}, by the source's name. */
export const SOURCE_COMPLETE_KEYS: ReadonlyMap<string, string> = new Map(
  Object.keys(METRICS_BY_SOURCE).map((source) => [
    source,
    formatSeriesKey(SOURCE_COMPLETE_METRIC, { source }),
  ]),
);

/** The name of each metric's source, by the metric's name. */
export const SOURCE_BY_METRIC: ReadonlyMap<string, string> = new Map(
  Object.entries(METRICS_BY_SOURCE).flatMap(([source, names]) => names.map((name) => [name, source])),
);
