/** Identifies a process by its id and its start time, so that a reused id is not mistaken for it. */
import { readFileSync } from 'node:fs';

/** Field numbers of /proc/pid/stat, as in proc(5). */
const STAT_FIELDS = { state: 3, threads: 20, startTime: 22 };

/** Returns `pid start-time`. The start time is empty on other systems than Linux. */
export function identifyProcess(pid: number): string {
  return `${pid} ${readStat(pid, 'startTime')}`;
}

/** A zombie is not alive. */
export function isProcessAlive(identity: string): boolean {
  const pid = Number.parseInt(identity, 10);
  if (!(pid > 0)) return false;
  try {
    process.kill(pid, 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false; // EPERM means it is alive.
  }
  return identifyProcess(pid) === identity && !isZombie(pid);
}

/** The state is that of the main thread. Other threads may still be completing a write. */
function isZombie(pid: number): boolean {
  return readStat(pid, 'state') === 'Z' && Number(readStat(pid, 'threads')) <= 1;
}

function readStat(pid: number, field: keyof typeof STAT_FIELDS): string {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    // Field 2 is the program name in parentheses and may contain anything, so count the fields after it.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return fields[STAT_FIELDS[field] - STAT_FIELDS.state] ?? '';
  } catch {
    return '';
  }
}
