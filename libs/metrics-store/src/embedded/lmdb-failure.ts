/** What lmdb tells of a transaction that failed. */
import { statfs } from 'node:fs/promises';
import type { Clock } from '@ringwatch/kernel';

/** The reason of a failed commit comes right after the failure. */
const REASON_MAX_MS = 1_000;
/** A transaction of ours writes less. */
const FREE_BYTES_MIN = 16 * 1024 * 1024;

/** Why a commit failed: what the promise is rejected with that lmdb hangs on the error, else the error. */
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

/** True when lmdb no longer vouches for its memory. */
export function isLost(error: unknown): boolean {
  return /MDB_PANIC|MDB_CORRUPTED|MDB_PAGE_NOTFOUND/i.test(String(error));
}

/** True when the disk has failed, or is full: that cuts writes short, of which lmdb says the same. */
export function isDiskError(error: unknown): boolean {
  return /input\/output error|EIO/i.test(String(error));
}

/** Never rejects: a disk that does not even say what is free has failed. */
export async function isFull(folder: string): Promise<boolean> {
  try {
    const { bavail, bsize } = await statfs(folder);
    return bavail * bsize < FREE_BYTES_MIN;
  } catch {
    return false;
  }
}
