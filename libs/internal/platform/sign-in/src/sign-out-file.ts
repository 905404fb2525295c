import { readFile } from 'node:fs/promises';
import type { SignOut, SignOuts } from '@ringwatch/access';
import type { Logger } from '@ringwatch/kernel';
import { replaceFile, systemClock } from '@ringwatch/kernel/system';

/** Loads the saved list. @returns a function that saves the list if it has changed. */
export async function openSignOutFile(
  path: string,
  list: SignOuts,
  logger: Logger,
): Promise<() => Promise<void>> {
  try {
    list.merge(JSON.parse(await readFile(path, 'utf8')) as SignOut[], systemClock.nowMs());
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
      logger.warn({ path, error }, 'cannot read the saved sign-outs; using only those of the brokers');
  }
  let savedDigest = list.digest;
  let saving = Promise.resolve();
  const write = async (): Promise<void> => {
    if (list.digest === savedDigest) return;
    savedDigest = list.digest;
    await replaceFile(path, JSON.stringify(list.entries)).catch((error: unknown) =>
      logger.warn({ path, error }, 'cannot save the sign-outs'),
    );
  };
  return () => {
    saving = saving.then(write);
    return saving;
  };
}
