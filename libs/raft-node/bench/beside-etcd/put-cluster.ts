import { readFileSync } from 'node:fs';

/** A cluster of put servers, one process each. */
export interface PutCluster {
  /** Client addresses as `host:port`. The leader is first, if it is known. */
  readonly addresses: readonly [string, ...string[]];
  readonly pids: readonly number[];
  stop(): Promise<void>;
}

/** The unit of CPU time in `/proc`, on every Linux that Node supports. */
const TICK_MS = 10;
/** Field positions after the program name, which may contain spaces and ends at the last parenthesis. */
const FIELD = { user: 11, system: 12 } as const;

/**
 * Returns the user and system CPU time of the processes so far, over all threads, in milliseconds.
 * Source: proc_pid_stat(5).
 */
export function cpuMsOf(pids: readonly number[]): number {
  let ticks = 0;
  for (const pid of pids) {
    const text = readFileSync(`/proc/${pid}/stat`, 'utf8');
    const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
    ticks += Number(fields[FIELD.user]) + Number(fields[FIELD.system]);
  }
  return ticks * TICK_MS;
}
