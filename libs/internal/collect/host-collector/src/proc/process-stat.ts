/** Parses `/proc/PID/stat` (proc_pid_stat(5)). */

/** PF_KTHREAD in the kernel's process flags. */
const KERNEL_THREAD = 0x20_00_00;
/** Positions among the fields that follow the name. */
const FIELD = {
  parent: 1,
  flags: 6,
  childFaults: 8,
  userTicks: 11,
  systemTicks: 12,
  childUserTicks: 13,
  childSystemTicks: 14,
  startTicks: 19,
  residentPages: 21,
} as const;

export interface ProcessStat {
  readonly name: string;
  readonly parentPid: string;
  readonly isKernelThread: boolean;
  /** Distinguishes processes that reuse a process id. */
  readonly startTicks: number;
  readonly cpuTicks: number;
  /** The CPU time of all descendants that the process and its children have reaped. */
  readonly childTicks: number;
  /** The minor page faults of the children that have exited, which increase with every such child. */
  readonly childFaults: number;
  readonly residentPages: number;
}

export function parseProcessStat(text: string): ProcessStat | undefined {
  // The name is in parentheses, and may itself contain parentheses, spaces and line feeds.
  const end = text.lastIndexOf(')');
  const fields = text.slice(end + 2).split(' ', FIELD.residentPages + 1);
  const cpuTicks = Number(fields[FIELD.userTicks]) + Number(fields[FIELD.systemTicks]);
  const residentPages = Number(fields[FIELD.residentPages]);
  if (end < 0 || !Number.isFinite(cpuTicks + residentPages)) return undefined;
  const command = text.slice(text.indexOf('(') + 1, end).replace(/\p{Cc}/gu, '?');
  // Kernel threads such as `kworker/0:1-events` carry a core number and their current task after the slash.
  const isKernelThread = (Number(fields[FIELD.flags]) & KERNEL_THREAD) !== 0;
  return {
    name: (isKernelThread ? command.replace(/\/.*/, '') : command) || '?',
    parentPid: fields[FIELD.parent] ?? '',
    isKernelThread,
    startTicks: Number(fields[FIELD.startTicks]),
    cpuTicks,
    childTicks: Number(fields[FIELD.childUserTicks]) + Number(fields[FIELD.childSystemTicks]),
    childFaults: Number(fields[FIELD.childFaults]),
    residentPages,
  };
}
