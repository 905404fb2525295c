/**
 * Simulates a power loss for a log. A system call trace shows which written bytes a successful fdatasync
 * covered, and the rest is erased. A kill alone proves little, because the kernel keeps unsynced pages.
 */
import { closeSync, existsSync, openSync, readFileSync, readSync, writeSync } from 'node:fs';

const WRITE = /pwrite64\(\d+<([^>]+)>, .*, (\d+), (\d+)\)\s+=\s+(\d+)$/;
const SYNC = /fdatasync\(\d+<([^>]+)>\)\s+=\s+0(?: \(DELAYED\))?$/;
const UNFINISHED = /^(\d+)\s+(.*) <unfinished \.\.\.>$/;
const RESUMED = /^(\d+)\s+<\.\.\. \w+ resumed>(.*)$/;

/** Bytes of a file that no sync covered. */
export interface UnsyncedWrite {
  readonly path: string;
  readonly position: number;
  readonly bytes: number;
}

/** Returns the unsynced writes in the trace `file` (`strace -f -y -e trace=pwrite64,fdatasync`). */
export function readTrace(file: string): UnsyncedWrite[] {
  const unsynced = new Map<string, UnsyncedWrite[]>();
  for (const line of wholeCalls(readFileSync(file, 'utf8'))) {
    const [, path = '', , position, bytes] = WRITE.exec(line) ?? [];
    const write = { path, position: Number(position), bytes: Number(bytes) };
    if (path !== '') unsynced.set(path, [...(unsynced.get(path) ?? []), write]);
    const synced = SYNC.exec(line)?.[1];
    if (synced !== undefined) unsynced.delete(synced);
  }
  return [...unsynced.values()].flat();
}

/** Resets the log's unsynced ranges to zeros, their previous content. Returns the number of bytes lost. */
export function losePower(writes: readonly UnsyncedWrite[]): number {
  let lost = 0;
  for (const { path, position, bytes } of writes) {
    // A zero-filled spare segment is traced under a name that it has since lost.
    if (!path.includes('/raft/wal/') || !existsSync(path)) continue;
    const file = openSync(path, 'r+');
    const before = Buffer.alloc(bytes);
    readSync(file, before, 0, bytes, position);
    if (before.some((byte) => byte !== 0)) lost += bytes;
    writeSync(file, Buffer.alloc(bytes), 0, bytes, position);
    closeSync(file);
  }
  return lost;
}

/** Yields the trace's lines, rejoining calls that other threads interrupted. */
function* wholeCalls(trace: string): Generator<string> {
  const open = new Map<string, string>();
  for (const line of trace.split('\n')) {
    const unfinished = UNFINISHED.exec(line);
    const resumed = RESUMED.exec(line);
    if (unfinished !== null) open.set(unfinished[1] as string, unfinished[2] as string);
    else if (resumed !== null) yield `${open.get(resumed[1] as string) ?? ''}${resumed[2]}`;
    else yield line;
  }
}
