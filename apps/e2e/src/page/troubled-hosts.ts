/** Five minutes of machines with known faults, as reports and as node exporter's series. */
import { parseSeriesKey, type Labels } from '@ringwatch/metrics';
import { request } from '../json-request.ts';
import { HEALTHY, machineSeries, STRAINED, type Machine } from '../prometheus/machine-series.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import { reportOf } from './fleet-reports.ts';

type Metrics = Record<string, number>;

const MIB = 2 ** 20;
const INTERVAL_SECONDS = 10;
const STEPS = Array.from({ length: 31 }, (_, step) => step);
/** The faults begin with this step. */
const ONSET = 15;

/** The series that node exporter has under the same name, after its prefix. */
function sharedMetrics(step: number): Metrics {
  const ill = step >= ONSET ? 1 : 0;
  return {
    'systemd_units{state="failed"}': ill,
    ...(ill && { 'systemd_unit_state{name="backup.service",state="failed"}': 1 }),
    'systemd_service_restart_total{name="shop.service"}': 2 + ill * Math.ceil((step - ONSET) / 4),
    'md_disks_required{device="md0"}': 2,
    'md_disks{device="md0",state="active"}': 2 - ill,
    'md_disks{device="md0",state="failed"}': ill,
    'filesystem_readonly{device="/dev/sdb1",mountpoint="/srv"}': ill,
    'filesystem_device_error{device="/dev/sdc1",mountpoint="/mnt"}': ill,
    'network_up{device="eth0"}': 1 - ill,
    timex_sync_status: 1 - ill,
    timex_offset_seconds: 0.25,
  };
}

/** The agent's key, node exporter's key without its prefix, and the value. */
function renamedMetrics(step: number): (readonly [string, string, number])[] {
  const eth0 = '{device="eth0"}';
  const sensor = '{chip="nvme",sensor="temp1"}';
  return [
    ['vmstat_total{field="oom_kill"}', 'vmstat_oom_kill', step >= ONSET ? 1 : 0],
    ['vmstat_total{field="pgmajfault"}', 'vmstat_pgmajfault', 600 * step],
    ['netstat_total{field="TcpExt_ListenOverflows"}', 'netstat_TcpExt_ListenOverflows', 20 * step],
    ['swap_total_bytes', 'memory_SwapTotal_bytes', 512 * MIB],
    ['swap_free_bytes', 'memory_SwapFree_bytes', 128 * MIB],
    [`network_receive_errors_total${eth0}`, `network_receive_errs_total${eth0}`, 10 * step],
    [`network_transmit_errors_total${eth0}`, `network_transmit_errs_total${eth0}`, 0],
    ['conntrack_entries', 'nf_conntrack_entries', 900],
    ['conntrack_entries_limit', 'nf_conntrack_entries_limit', 1_000],
    ['open_files', 'filefd_allocated', 2_000],
    ['filesystem_inodes{mountpoint="/"}', 'filesystem_files{mountpoint="/"}', 100],
    ['filesystem_inodes_free{mountpoint="/"}', 'filesystem_files_free{mountpoint="/"}', 40],
    [`temperature_celsius${sensor}`, `hwmon_temp_celsius${sensor}`, 61],
    ['pressure_stall_seconds_total{kind="some",resource="cpu"}', 'pressure_cpu_waiting_seconds_total', step],
  ];
}

/** A script leaks from the onset on, and a compiler runs until then. */
function programMetrics(step: number): Metrics {
  const program = (name: string, user: string, cpu: number, mebibytes: number): Metrics => ({
    [`program_cpu_ratio{program="${name}",user="${user}"}`]: cpu,
    [`program_resident_bytes{program="${name}",user="${user}"}`]: mebibytes * MIB,
  });
  const container = '{kind="container",name="3f2a9c1b7d10"}';
  return {
    ...program('postgres', 'postgres', 0.4, 300),
    ...program('<b>rsync</b>', 'ringwatch', 0.05, 10),
    'program_read_bytes_per_second{program="<b>rsync</b>",user="ringwatch"}': 0,
    'program_written_bytes_per_second{program="<b>rsync</b>",user="ringwatch"}': 5 * MIB,
    ...(step < ONSET && program('cc1plus', 'build', 1.5, 100)),
    ...(step >= ONSET && program('python3 invoice_export.py', 'billing', 0.02, 50 * (step - ONSET + 1))),
    [`cgroup_cpu_ratio${container}`]: 0.1,
    [`cgroup_memory_bytes${container}`]: 200 * MIB,
    [`cgroup_read_bytes_per_second${container}`]: 1_024,
    [`cgroup_written_bytes_per_second${container}`]: 2_048,
    'cgroup_info{kind="container",name="3f2a9c1b7d10",title="shop-cache",user="redis"}': 1,
    'process_group_cpu_ratio{name="postgres"}': 0.4,
    'process_group_resident_bytes{name="postgres"}': 300 * MIB,
  };
}

function agentMetrics(step: number): Metrics {
  return {
    ...sharedMetrics(step),
    ...Object.fromEntries(renamedMetrics(step).map(([key, , value]) => [key, value])),
    ...programMetrics(step),
    'disk_written_bytes_total{device="sda"}': step * INTERVAL_SECONDS * 5 * MIB,
    memory_limit_bytes: 1_024 * MIB,
    memory_limit_used_bytes: (200 + 27 * step) * MIB,
  };
}

function exporterMetrics(step: number): Metrics {
  return {
    ...sharedMetrics(step),
    ...Object.fromEntries(renamedMetrics(step).map(([, key, value]) => [key, value])),
    'systemd_unit_state{name="backup.service",state="failed"}': step >= ONSET ? 1 : 0,
    'systemd_unit_state{name="ssh.service",state="failed"}': 0,
    'systemd_unit_state{name="ssh.service",state="active"}': 1,
    'filesystem_readonly{fstype="squashfs",mountpoint="/snap/core"}': 1,
  };
}

/** The series of an agent of release 0.4.0. */
function formerAgentMetrics(): Metrics {
  return {
    'process_group_cpu_ratio{name="MainThread"}': 0.5,
    'process_group_program_cpu_ratio{name="MainThread",program="node api.js"}': 0.5,
    'process_group_cpu_ratio{name="python3"}': 0.02,
    'process_group_resident_bytes{name="python3"}': 800 * MIB,
    'cgroup_cpu_ratio{kind="service",name="cron"}': 0.01,
  };
}

/**
 * Writes `ill-agent`, `ill-exporter`, `well-exporter` and `former-agent`. The exporters have the job `nodes`.
 * Returns the time of the last samples, in Unix seconds.
 */
export async function writeTroubledHosts(broker: string): Promise<number> {
  const end = Math.floor(Date.now() / 1_000);
  const times = STEPS.map((step) => end - (STEPS.length - 1 - step) * INTERVAL_SECONDS);
  const report = async (hostId: string, more: (step: number) => Metrics): Promise<void> => {
    const reports = times.map((time, step) => {
      const base = reportOf(hostId, 0.4, time, (step + 1) * INTERVAL_SECONDS) as { metrics: Metrics };
      return { ...base, intervalMs: 60_000, metrics: { ...base.metrics, ...more(step) } };
    });
    await request(`${broker}/api/v1/reports`, 'POST', reports);
  };
  const scrape = async (
    instance: string,
    machine: Machine,
    more: (step: number) => Metrics,
  ): Promise<void> => {
    const timesMs = times.map((time) => time * 1_000);
    const seriesOf = (labels: Labels, values: number[]) => ({
      labels: { ...labels, job: 'nodes', instance },
      timesMs,
      values,
    });
    const own = Object.keys(more(ONSET)).map((key) => {
      const { name, labels } = parseSeriesKey(key);
      const values = STEPS.map((step) => more(step)[key] ?? 0);
      return seriesOf({ ...Object.fromEntries(labels), __name__: `node_${name}` }, values);
    });
    const up = { labels: { __name__: 'up' }, valueAt: () => 1 };
    const usual = [up, ...machineSeries(machine)].map(({ labels, valueAt }) => {
      const values = timesMs.map((timeMs) => valueAt(timeMs, 0));
      return seriesOf(labels, values);
    });
    await remoteWrite(broker, encodeWriteRequest([...usual, ...own]));
  };
  await report('ill-agent', agentMetrics);
  await report('former-agent', formerAgentMetrics);
  await scrape('ill-exporter:9100', STRAINED, exporterMetrics);
  await scrape('well-exporter:9100', HEALTHY, () => ({}));
  return end;
}
