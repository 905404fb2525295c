/**
 * A host with one of these series of node exporter is a machine. The list decides which quota admits a host,
 * so a change requires a new cluster version.
 */
const MACHINE_KEY =
  /^node_(?:cpu_seconds_total|memory_MemTotal_bytes|filesystem_size_bytes|load1|uname_info)(?:\{|$)/;

export function isMachineKey(key: string): boolean {
  return MACHINE_KEY.test(key);
}
