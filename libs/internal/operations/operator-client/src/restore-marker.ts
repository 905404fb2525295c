/** The file that marks a data folder whose restore has written the server's files, but not the rest. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { identifyProcess, isProcessAlive } from '@ringwatch/kernel/system';

export interface UnfinishedRestore {
  /** The path of the marker. */
  readonly path: string;
  readonly isRunning: boolean;
  /** The sentences that say how to finish it. */
  readonly remedy: string;
}

const markerIn = (data: string): string => join(data, 'restore-unfinished');

export function markRestoreUnfinished(data: string, remedy: string): void {
  writeFileSync(markerIn(data), `${identifyProcess(process.pid)}\n${remedy}\n`, { flush: true });
}

export function markRestoreFinished(data: string): void {
  rmSync(markerIn(data), { force: true });
}

export function readUnfinishedRestore(data: string): UnfinishedRestore | undefined {
  const path = markerIn(data);
  try {
    const [restorer = '', ...remedy] = readFileSync(path, 'utf8').trimEnd().split('\n');
    return { path, isRunning: isProcessAlive(restorer), remedy: remedy.join('\n') };
  } catch {
    return undefined;
  }
}
