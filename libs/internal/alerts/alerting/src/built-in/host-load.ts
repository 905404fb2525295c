/** Rules about the saturation of a machine's CPU, memory, disks and kernel tables. */
import { MEASURE_BY_ID } from '@ringwatch/host-measures';
import { AVAILABLE_MEMORY_SHARE } from './available-memory.ts';
import { COUNT, INSTANCE, MINUTE, PERCENT, type Definition } from './definition.ts';
import { machineExpr, selectReported, type MachineCondition, type Metrics } from './machine-expr.ts';

/** The mean over the cores. One selector per mode keeps a large machine within its quota of series. */
function shareOfModes({ rate }: Metrics, ...modes: readonly string[]): string {
  const rates = modes.map((mode) => rate('cpu_seconds_total', `mode="${mode}"`));
  return `sum without (mode) (avg without (cpu) (${rates.join(' or ')}))`;
}

/** The rate of the idle time is too low while samples cover only a part of its range, as on a new host. */
const isPartlyCovered = ({ rate }: Metrics): string => `(${rate('time_seconds')} != 0) < 0.95`;

/** `load1` stands for the CPU series in the choice of the source, because it is one series per host. */
const CPU = 'load1';

const MEMORY_LIMIT = selectReported('memory_limit_bytes');

const rateAbove = (metric: string, threshold: number): string =>
  machineExpr({ metric, write: ({ rate }) => `${rate(metric)} > ${threshold}` });

const SWAP_IS_FULL = machineExpr({
  metric: 'memory_SwapTotal_bytes',
  write: ({ select }) =>
    `1 - ${select('memory_SwapFree_bytes')} / (${select('memory_SwapTotal_bytes')} > 0) > 0.9`,
});

const QUEUE_TIME = 'disk_io_time_weighted_seconds_total';

const diskExpr = (write: MachineCondition['write']): string =>
  machineExpr({ metric: QUEUE_TIME, devices: MEASURE_BY_ID.disk.exporter.matchers, write });

/** The kernel adds the time of a request only when it completes. */
const DISK_HANGS = diskExpr(
  ({ select, rate }) => `${select('disk_io_now')} > 0 and ${rate(QUEUE_TIME)} == 0`,
);

export const HOST_LOAD: readonly Definition[] = [
  {
    name: 'HostCpuSaturated',
    expression: machineExpr({
      metric: CPU,
      write: (metrics) =>
        `1 - ${shareOfModes(metrics, 'idle', 'iowait')} > 0.9 unless ${isPartlyCovered(metrics)}`,
    }),
    forMs: 15 * MINUTE,
    severity: 'warning',
    summary: `The CPU of ${INSTANCE} is ${PERCENT} busy`,
    description: 'Programs wait for a core. Stop or move the busiest programs, or add cores.',
    host: { chart: 'cpu', consumer: 'cpu' },
  },
  {
    name: 'HostCpuStolen',
    expression: machineExpr({ metric: CPU, write: (metrics) => `${shareOfModes(metrics, 'steal')} > 0.2` }),
    forMs: 15 * MINUTE,
    severity: 'warning',
    summary: `The hypervisor withholds ${PERCENT} of the CPU time of ${INSTANCE}`,
    description:
      'The physical machine is overcommitted, or the guest has used up its CPU credits. Move the guest, or ' +
      'choose a larger type.',
    host: { chart: 'cpu', consumer: 'cpu' },
  },
  {
    name: 'HostOverloaded',
    expression: machineExpr({
      metric: CPU,
      write: ({ select }) =>
        `${select('load5')} / count without (cpu, mode) (${select('cpu_seconds_total', 'mode="idle"')}) > 3`,
    }),
    forMs: 15 * MINUTE,
    severity: 'warning',
    summary: `Host ${INSTANCE} has a load of {{ $value | printf "%.1f" }} tasks per core`,
    description: 'Tasks queue for a core or a disk. Reduce the concurrency of the programs, or add capacity.',
    host: { chart: 'load', consumer: 'cpu' },
  },
  {
    name: 'HostMemoryLimitNear',
    expression: `${selectReported('memory_limit_used_bytes')} / (${MEMORY_LIMIT} > 0) > 0.9`,
    forMs: 5 * MINUTE,
    severity: 'warning',
    summary: `Host ${INSTANCE} uses ${PERCENT} of its memory limit`,
    description:
      "The kernel kills a process at the limit of the guest's cgroup, however much memory the physical " +
      'machine has. Reduce the load or raise the limit.',
    host: { chart: 'memory', consumer: 'memory' },
  },
  {
    name: 'HostSwapNearlyFull',
    // Idle pages may fill the swap space of a machine that has plenty of memory.
    expression: `(${SWAP_IS_FULL}) and on (job, instance, host_name) (${AVAILABLE_MEMORY_SHARE} < 0.25)`,
    forMs: 5 * MINUTE,
    severity: 'warning',
    summary: `Host ${INSTANCE} uses ${PERCENT} of its swap space`,
    description:
      'Less than a quarter of the memory is available too, so the kernel may soon kill processes. Reduce ' +
      'the load or add memory.',
    host: { chart: 'swap', consumer: 'memory' },
  },
  {
    name: 'HostMajorFaultsHigh',
    expression: rateAbove('vmstat_pgmajfault', 500),
    forMs: 10 * MINUTE,
    severity: 'warning',
    summary: `Host ${INSTANCE} has ${COUNT} major page faults per second`,
    description:
      'Programs wait for pages from swap space or files, because their working set exceeds the memory. ' +
      'Reduce the load or add memory.',
    host: { chart: 'swap', consumer: 'memory' },
  },
  {
    name: 'HostMemoryStalled',
    expression: rateAbove('pressure_memory_stalled_seconds_total', 0.1),
    forMs: 5 * MINUTE,
    severity: 'warning',
    summary: `All tasks of ${INSTANCE} wait for memory ${PERCENT} of the time`,
    description:
      'The kernel reclaims or swaps pages instead of running programs. Reduce the load or add memory.',
    host: { chart: 'pressure', consumer: 'memory' },
  },
  {
    name: 'HostIoStalled',
    expression: rateAbove('pressure_io_stalled_seconds_total', 0.5),
    forMs: 15 * MINUTE,
    severity: 'warning',
    summary: `All tasks of ${INSTANCE} wait for I/O ${PERCENT} of the time`,
    description: 'A disk is overloaded or failing. Find the program with the most I/O, and read `dmesg`.',
    host: { chart: 'pressure' },
  },
  {
    name: 'HostDiskSaturated',
    // An SSD serves many requests at once, so the busy time alone proves nothing.
    expression: diskExpr(
      ({ rate }) => `${rate(QUEUE_TIME)} > 10 and ${rate('disk_io_time_seconds_total')} > 0.9`,
    ),
    forMs: 15 * MINUTE,
    severity: 'warning',
    summary: `Disk {{ $labels.device }} of ${INSTANCE} is always busy, with ${COUNT} requests in its queue`,
    description: 'Reads and writes are slow. Find the program with the most I/O, or use a faster disk.',
    host: { chart: 'disk-io', subjectHolds: [{ expression: DISK_HANGS }] },
  },
  {
    name: 'HostOpenFilesNearLimit',
    expression: machineExpr({
      metric: 'filefd_allocated',
      write: ({ select }) => `${select('filefd_allocated')} / (${select('filefd_maximum')} > 0) > 0.8`,
    }),
    forMs: 5 * MINUTE,
    severity: 'warning',
    summary: `Host ${INSTANCE} uses ${PERCENT} of its file handles`,
    description:
      'At the limit, no program can open a file or a socket. Restart the program that leaks them, or raise ' +
      'the sysctl `fs.file-max`.',
    host: { chart: 'open-files' },
  },
];
