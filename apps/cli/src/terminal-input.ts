/** Reads an answer from the terminal, and detects a terminal on which nobody can answer. */
import { fstatSync, readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';

/** Returns undefined at the end of the input, after a hangup, and when the signal aborts. */
export async function readLine(signal?: AbortSignal): Promise<string | undefined> {
  const input = createInterface({ input: process.stdin, signal });
  try {
    const line = await input[Symbol.asyncIterator]().next();
    return line.done === true ? undefined : line.value;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EIO') return undefined;
    throw error;
  } finally {
    input.close();
  }
}

/** Whether a read of the terminal would stop this process with SIGTTIN, as under `timeout` in a script. */
export function isInBackground(): boolean {
  try {
    const stat = readFileSync('/proc/self/stat', 'utf8');
    // The fields after the program's name are state, ppid, pgrp, session, tty_nr and tpgid: see proc(5).
    const [, , group, , terminal, foregroundGroup] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const isControlling = fstatSync(process.stdin.fd).rdev === Number(terminal);
    return isControlling && foregroundGroup !== group;
  } catch {
    return false;
  }
}
