/** Classifies the errors of failed lmdb transactions. */
import { statfs } from 'node:fs/promises';
import type { Clock } from '@ringwatch/kernel';

/** How long to wait for the cause of a failed commit, which lmdb reports just after the failure. */
const REASON_MAX_MS = 1_000;
/** With less free space, the disk counts as full. Every transaction of ours writes less than this. */
const FREE_BYTES_MIN = 16 * 1024 * 1024;

/** Returns the cause of a failed commit: the rejection of the error's `commitError`, or else the error. */
export async function reasonOf(failure: unknown, clock: Clock): Promise<unknown> {
  const { commitError } = failure as { commitError?: Promise<unknown> };
  if (commitError === undefined) return failure;
  let cancel = (): void => undefined;
  const unsaid = new Promise<unknown>((resolve) => {
    cancel = clock.after(REASON_MAX_MS, () => resolve(failure));
  });
  const said = commitError.then(
    () => failure,
    (reason: unknown) => reason,
  );
  return Promise.race([said, unsaid]).finally(() => cancel());
}

/** True if lmdb reports that its state is corrupt. */
export function isLost(error: unknown): boolean {
  return /MDB_PANIC|MDB_CORRUPTED|MDB_PAGE_NOTFOUND/i.test(String(error));
}

/** True for an I/O error. A full disk causes short writes, which lmdb reports the same way. */
export function isDiskError(error: unknown): boolean {
  return /input\/output error|EIO/i.test(String(error));
}

/** Never rejects. If free space cannot be read, the disk counts as failed rather than full. */
export async function isFull(folder: string): Promise<boolean> {
  try {
    const { bavail, bsize } = await statfs(folder);
    return bavail * bsize < FREE_BYTES_MIN;
  } catch {
    return false;
  }
}
