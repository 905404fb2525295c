/** A folder with an unfinished restore would serve part of its history, and none of its rules. */
import { readUnfinishedRestore } from '@ringwatch/operator-client';
import type { StartOptions } from '../start-options.ts';

/**
 * Admits the start that the restore runs, and a start that corrects a setting.
 * @returns the warnings. @throws an error with the remedy.
 */
export function checkRestore({ data, saves = false, toSave }: StartOptions): string[] {
  const restore = readUnfinishedRestore(data);
  if (restore === undefined || restore.isRunning) return [];
  if (saves || toSave !== undefined) return [`the restore is unfinished: ${restore.remedy}`];
  throw new Error(
    `cannot start, because the restore is unfinished: ${restore.remedy}\n` +
      `To start without the rest of the backup, delete ${restore.path}`,
  );
}
