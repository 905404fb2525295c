/** The file with which a data folder remembers `start --single`. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const MARKER = 'single';

const MARKER_TEXT = 'ringwatch start runs this folder in one process, until it is given --brokers.\n';

export function isSingleFolder(data: string): boolean {
  return existsSync(join(data, MARKER));
}

/** Call it only while the apps hold their locks, so that a refused start changes nothing. */
export function recordSingle(data: string, isSingle: boolean): void {
  if (isSingle === isSingleFolder(data)) return;
  if (isSingle) writeFileSync(join(data, MARKER), MARKER_TEXT);
  else rmSync(join(data, MARKER));
}
