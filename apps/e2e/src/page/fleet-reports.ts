/** Reports with known utilization, for the fleet page. */

/** Hosts `node-0` to `node-20`. Host `i` uses 5 × i % of its CPU, memory and disk. */
const NODES = 21;

/** Returns a report of a host that has used this fraction of its resources since `seconds` ago. */
export function reportOf(hostId: string, used: number, timestamp: number, seconds: number): object {
  const metrics = {
    'cpu_seconds_total{mode="idle"}': seconds * (1 - used),
    'cpu_seconds_total{mode="user"}': seconds * used,
    memory_total_bytes: 1_000,
    memory_available_bytes: 1_000 * (1 - used),
    filesystem_size_bytes: 1_100,
    filesystem_free_bytes: 1_100 - 1_000 * used,
    filesystem_available_bytes: 1_000 * (1 - used),
    network_receive_bytes_total: seconds * used * 60,
    network_transmit_bytes_total: seconds * used * 40,
    load1: used * 20,
  };
  return { hostId, timestamp, intervalMs: 600_000, labels: { tier: used < 0.5 ? 'low' : 'high' }, metrics };
}

/** Returns two recent reports of each `node-` host. */
export function nodeReports(): object[] {
  const now = Math.floor(Date.now() / 1_000);
  return [30, 20].flatMap((age) =>
    Array.from({ length: NODES }, (_, i) => reportOf(`node-${i}`, i / 20, now - age, 100 - age)),
  );
}
