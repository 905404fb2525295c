/** The resource usage of other processes, from `/proc`. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';

const TICKS_PER_SECOND = 100;
const IDLE_CORES = 0.25;
const IDLE_SECONDS = 2;
const MEMORY_SAMPLE_MS = 10;

/** @returns false if the processes together are still busy after `timeoutMs`. */
export async function untilIdle(pids: readonly number[], timeoutMs: number): Promise<boolean> {
  const cpuSeconds = (): number => pids.reduce((sum, pid) => sum + cpuSecondsOf(pid), 0);
  for (const deadlineMs = Date.now() + timeoutMs; Date.now() < deadlineMs;) {
    const before = cpuSeconds();
    await delay(IDLE_SECONDS * 1_000);
    if (cpuSeconds() - before < IDLE_CORES * IDLE_SECONDS) return true;
  }
  return false;
}

/** The mapped store file does not count. */
export function anonymousMibOf(pid: number): number {
  return Number(/RssAnon:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1_024;
}

/** The peak growth of anonymous memory during `work`, in MiB. */
export async function memoryGrowthMib(pid: number, work: () => Promise<unknown>): Promise<number> {
  const before = anonymousMibOf(pid);
  let peak = before;
  const timer = setInterval(() => (peak = Math.max(peak, anonymousMibOf(pid))), MEMORY_SAMPLE_MS);
  await work().finally(() => clearInterval(timer));
  return peak - before;
}

/** Milliseconds of CPU that a process used, all its threads together. */
export function cpuMsOf(pid: number): number {
  const nsOf = (thread: string): number =>
    Number(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8').split(' ')[0]);
  return readdirSync(`/proc/${pid}/task`).reduce((sum, thread) => sum + nsOf(thread), 0) / 1e6;
}

export interface Memory {
  readonly rss: number;
  readonly shared: number;
}

/** Memory of a process, MB. */
export function memoryOf(pid: number): Memory {
  const text = readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8');
  const mb = (field: string): number =>
    Number(new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(text)?.[1]) / 1_024;
  return { rss: mb('Rss'), shared: mb('Shared_Clean') + mb('Shared_Dirty') };
}

/** The app that a process of `npm start` runs. */
export function appOf(pid: number): string {
  const command = readFileSync(`/proc/${pid}/cmdline`, 'utf8');
  if (command.includes('quic-child.js')) return 'quic';
  return /apps\/([\w-]+)\/bundle\/main\.js/.exec(command)?.[1] ?? 'launcher';
}

/** Coarser than {@link cpuMsOf}, but includes the threads that have exited. */
export function cpuSecondsOf(pid: number): number {
  return readCpuSeconds(pid, 11);
}

/** The CPU of this process's children that have exited. */
export function exitedChildrenCpuSeconds(): number {
  return readCpuSeconds(process.pid, 13);
}

/** @param field the position of a user time after the command's name. The system time follows it. */
function readCpuSeconds(pid: number, field: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
  return (Number(fields[field]) + Number(fields[field + 1])) / TICKS_PER_SECOND;
}

/** The children of a process, and their children. */
export function descendantsOf(pid: number): number[] {
  const rows = execFileSync('ps', ['-eo', 'pid=,ppid='], { encoding: 'utf8' }).trim().split('\n');
  const parents = rows.map((row) => row.trim().split(/\s+/).map(Number) as [number, number]);
  const below = (parent: number): number[] =>
    parents.filter(([, ppid]) => ppid === parent).flatMap(([child]) => [child, ...below(child)]);
  return below(pid);
}
