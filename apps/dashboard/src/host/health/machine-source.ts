/** Lets one expression, written with node exporter's names, read either source of a machine. */
import { promqlString, selectorOf, type Select, type Source } from '@ringwatch/host-measures';
import { metricName } from '@ringwatch/metrics';
import type { HostMetrics } from '../../samples/host-series.ts';

export interface MachineSource {
  readonly kind: Source;
  /** The range of a rate, such as `60s`. */
  readonly window: string;
  has(name: string): boolean;
  /** Returns the expression of `write` for the series of the host. @param name a metric that it reads. */
  expr(name: string, write: (select: Select) => string): string;
}

type Selector = readonly [name: string, ...matchers: string[]];

/** The agent's selectors that are not node exporter's name without its prefix. Aliases may be turned off. */
const AGENT_SELECTORS: Readonly<Record<string, Selector>> = {
  node_filefd_allocated: ['open_files'],
  node_filesystem_files: ['filesystem_inodes'],
  node_hwmon_temp_celsius: ['temperature_celsius'],
  node_memory_SwapFree_bytes: ['swap_free_bytes'],
  node_memory_SwapTotal_bytes: ['swap_total_bytes'],
  node_netstat_TcpExt_ListenOverflows: ['netstat_total', 'field="TcpExt_ListenOverflows"'],
  node_netstat_Udp_RcvbufErrors: ['netstat_total', 'field="Udp_RcvbufErrors"'],
  node_network_receive_errs_total: ['network_receive_errors_total'],
  node_network_receive_drop_total: ['network_receive_drops_total'],
  node_network_transmit_errs_total: ['network_transmit_errors_total'],
  node_network_transmit_drop_total: ['network_transmit_drops_total'],
  node_nf_conntrack_entries: ['conntrack_entries'],
  node_nf_conntrack_entries_limit: ['conntrack_entries_limit'],
  node_pressure_cpu_waiting_seconds_total: ['pressure_stall_seconds_total'],
  node_vmstat_oom_kill: ['vmstat_total', 'field="oom_kill"'],
  node_vmstat_pgmajfault: ['vmstat_total', 'field="pgmajfault"'],
};

function toAgentSelector(name: string): Selector {
  return AGENT_SELECTORS[name] ?? [name.slice('node_'.length)];
}

/** @param keys the series keys of the host's reports. */
export function agentSource(hostId: string, keys: readonly string[], window: string): MachineSource {
  const names = new Set(keys.map((key) => metricName(key)));
  const host = ['job="ringwatch"', `instance=${promqlString(hostId)}`];
  const select: Select = (name, ...matchers) => selectorOf(...toAgentSelector(name), ...matchers, ...host);
  return {
    kind: 'agent',
    window,
    has: (name) => names.has(toAgentSelector(name)[0]),
    expr: (_name, write) => write(select),
  };
}

export function exporterSource(metrics: HostMetrics['byName'], window: string): MachineSource {
  return {
    kind: 'exporter',
    window,
    has: (name) => metrics.has(name),
    expr: (name, write) =>
      (metrics.get(name) ?? [])
        .map((host) => write((each, ...matchers) => selectorOf(each, ...matchers, ...host)))
        .join(' or '),
  };
}
