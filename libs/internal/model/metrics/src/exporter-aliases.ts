/** Node exporter's names for the agent's series. Queries apply them, and nothing is stored under them. */
import type { Labels } from './labels.ts';

export interface ExporterAlias {
  readonly name: string;
  /** The agent's metric. */
  readonly source: string;
  /** The labels that select the source's series. The alias lacks them. */
  readonly where?: Labels;
  /** Converts a value to node exporter's unit. Default: the value stays. */
  readonly convert?: (value: number, timeMs: number) => number;
}

/** A report that contains this series has no aliases. */
export const ALIASES_OFF_METRIC = 'agent_aliases_off';

/** The names to which node exporter only adds its prefix. */
const PREFIXED = words(`
  boot_time_seconds context_switches_total cpu_seconds_total forks_total load1 load5 load15 uname_info
  disk_read_bytes_total disk_written_bytes_total disk_reads_merged_total disk_writes_merged_total
  filesystem_size_bytes filesystem_free_bytes filesystem_readonly filesystem_device_error
  network_receive_bytes_total network_receive_packets_total network_transmit_bytes_total
  network_transmit_packets_total network_speed_bytes network_mtu_bytes network_carrier network_up
  md_disks md_disks_required md_state systemd_service_restart_total systemd_unit_state systemd_units
  timex_sync_status
`);

/** Node exporter's name, without its prefix, by the agent's name. */
const RENAMED = {
  conntrack_entries: 'nf_conntrack_entries',
  conntrack_entries_limit: 'nf_conntrack_entries_limit',
  disk_reads_total: 'disk_reads_completed_total',
  disk_writes_total: 'disk_writes_completed_total',
  disk_read_seconds_total: 'disk_read_time_seconds_total',
  disk_write_seconds_total: 'disk_write_time_seconds_total',
  disk_io_seconds_total: 'disk_io_time_seconds_total',
  disk_io_weighted_seconds_total: 'disk_io_time_weighted_seconds_total',
  disk_io_in_flight: 'disk_io_now',
  filesystem_available_bytes: 'filesystem_avail_bytes',
  filesystem_inodes: 'filesystem_files',
  filesystem_inodes_free: 'filesystem_files_free',
  interrupts_total: 'intr_total',
  memory_total_bytes: 'memory_MemTotal_bytes',
  memory_free_bytes: 'memory_MemFree_bytes',
  memory_available_bytes: 'memory_MemAvailable_bytes',
  memory_cached_bytes: 'memory_Cached_bytes',
  memory_buffers_bytes: 'memory_Buffers_bytes',
  swap_total_bytes: 'memory_SwapTotal_bytes',
  swap_free_bytes: 'memory_SwapFree_bytes',
  network_receive_errors_total: 'network_receive_errs_total',
  network_transmit_errors_total: 'network_transmit_errs_total',
  network_receive_drops_total: 'network_receive_drop_total',
  network_transmit_drops_total: 'network_transmit_drop_total',
  open_files: 'filefd_allocated',
  open_files_limit: 'filefd_maximum',
  processes_running: 'procs_running',
  processes_blocked: 'procs_blocked',
  tcp_connections: 'netstat_Tcp_CurrEstab',
  tcp_sent_segments_total: 'netstat_Tcp_OutSegs',
  tcp_retransmitted_segments_total: 'netstat_Tcp_RetransSegs',
  tcp_sockets: 'tcp_connection_states',
};

/** The values of the label `field` that the agent reports, by metric. They are the kernel's names. */
export const KERNEL_FIELDS = {
  meminfo_bytes: words(`
    Active Active_anon Active_file AnonHugePages AnonPages CommitLimit Committed_AS DirectMap1G DirectMap2M
    DirectMap4k Dirty HardwareCorrupted Hugepagesize Hugetlb Inactive Inactive_anon Inactive_file KernelStack
    Mapped Mlocked PageTables Percpu Shmem ShmemHugePages ShmemPmdMapped Slab SReclaimable SUnreclaim
    SwapCached Unevictable VmallocTotal VmallocUsed Writeback Zswap Zswapped
  `),
  meminfo_huge_pages: words('Free Rsvd Surp Total'),
  vmstat_total: words('oom_kill pgfault pgmajfault pgpgin pgpgout pswpin pswpout'),
  netstat_total: words(`
    Icmp_InErrors Icmp_InMsgs Icmp_OutMsgs IpExt_InOctets IpExt_OutOctets Tcp_ActiveOpens Tcp_InErrs
    Tcp_InSegs Tcp_OutRsts Tcp_PassiveOpens TcpExt_ListenDrops TcpExt_ListenOverflows TcpExt_SyncookiesSent
    TcpExt_TCPSynRetrans TcpExt_TCPTimeouts Udp_InDatagrams Udp_InErrors Udp_NoPorts Udp_OutDatagrams
    Udp_RcvbufErrors Udp_SndbufErrors
  `),
  sockstat: words('sockets_used RAW_inuse TCP_alloc TCP_inuse TCP_mem TCP_orphan TCP_tw UDP_inuse UDP_mem'),
};

export const EXPORTER_ALIASES: readonly ExporterAlias[] = [
  ...PREFIXED.map((source) => ({ name: `node_${source}`, source })),
  ...Object.entries(RENAMED).map(([source, name]) => ({ name: `node_${name}`, source })),
  ...fieldAliases('meminfo_bytes', 'node_memory_', '_bytes'),
  ...fieldAliases('meminfo_huge_pages', 'node_memory_HugePages_'),
  ...fieldAliases('vmstat_total', 'node_vmstat_'),
  ...fieldAliases('netstat_total', 'node_netstat_'),
  ...fieldAliases('sockstat', 'node_sockstat_'),
  ...['cpu', 'memory', 'io'].map((resource) => pressureAlias(resource, 'some')),
  ...['memory', 'io'].map((resource) => pressureAlias(resource, 'full')),
  // A report is dated by the clock of its machine.
  { name: 'node_time_seconds', source: 'uptime_seconds', convert: (_, timeMs) => timeMs / 1_000 },
];

function words(text: string): readonly string[] {
  return text.trim().split(/\s+/);
}

function fieldAliases(source: keyof typeof KERNEL_FIELDS, prefix: string, suffix = ''): ExporterAlias[] {
  return KERNEL_FIELDS[source].map((field) => ({ name: prefix + field + suffix, source, where: { field } }));
}

function pressureAlias(resource: string, kind: 'some' | 'full'): ExporterAlias {
  const name = `node_pressure_${resource}_${kind === 'some' ? 'waiting' : 'stalled'}_seconds_total`;
  return { name, source: 'pressure_stall_seconds_total', where: { resource, kind } };
}
