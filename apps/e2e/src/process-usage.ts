/** The resource usage of other processes, from `/proc` and `ss`. */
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

/** The bytes that a process has written to disks. */
export function diskBytesOf(pid: number): number {
  return Number(/^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))?.[1]);
}

/** The bytes that a process has sent and received on its open TCP connections. */
export function networkBytesOf(pid: number): number {
  const own = socketsOf([pid]).join('\n');
  return [...own.matchAll(/bytes_(?:sent|received):(\d+)/g)].reduce(
    (sum, [, bytes]) => sum + Number(bytes),
    0,
  );
}

/** The bytes that the processes have sent to each other on their open TCP connections. */
export function bytesBetween(pids: readonly number[]): number {
  const sockets = socketsOf(pids).map((line) => {
    const [, local, peer] = /:(\d+)\s+\S+:(\d+)/.exec(line) ?? [];
    return { local, peer, bytes: Number(/bytes_received:(\d+)/.exec(line)?.[1] ?? 0) };
  });
  const ends = new Set(sockets.map(({ local, peer }) => `${local} ${peer}`));
  const inner = sockets.filter(({ local, peer }) => ends.has(`${peer} ${local}`));
  return inner.reduce((sum, { bytes }) => sum + bytes, 0);
}

/** One line of `ss` per socket. */
function socketsOf(pids: readonly number[]): string[] {
  const text = execFileSync('ss', ['-HOtinp'], { encoding: 'utf8', maxBuffer: 64 * 1024 * 1024 });
  return text.split('\n').filter((line) => pids.some((pid) => line.includes(`pid=${pid},`)));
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
