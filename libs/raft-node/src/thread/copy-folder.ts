import { constants, copyFileSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { toFault } from '@ringwatch/kernel';

/** Matches spare segments and unfinished snapshots, which hold no data. */
const UNUSED = /^spare-|\.part$/;

/**
 * Copies the log and the snapshots from `folder` to `to`, creating it. The copy is synchronous on the thread
 * that writes these files, so they are consistent with each other.
 * @throws {Fault} `unavailable` on an I/O error.
 */
export function copyFolder(folder: string, to: string): void {
  try {
    for (const part of ['wal', 'snapshots']) {
      mkdirSync(join(to, part), { recursive: true });
      for (const name of readdirSync(join(folder, part)))
        if (!UNUSED.test(name))
          copyFileSync(join(folder, part, name), join(to, part, name), constants.COPYFILE_FICLONE);
    }
  } catch (error) {
    throw toFault(error, 'unavailable');
  }
}
