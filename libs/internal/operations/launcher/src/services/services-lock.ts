/** Gives one launcher the use of a data folder's servers, before it changes any of their files. */
import { existsSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { toFault } from '@ringwatch/kernel';
import { acquireFileLock } from '@ringwatch/kernel/system';
import { describeLockedFolder } from '../folder/data-folder.ts';
import { brokerNames, BROKERS_MAX } from '../ports.ts';
import { awaitPreviousExit } from './service-process.ts';
import { REDIS_NAMES, SENTINEL_NAMES } from './services-state.ts';

/** Holds the lock until this process exits. @throws if the folder is in use, or unusable for Redis. */
export async function lockServices(data: string): Promise<void> {
  // Redis would find no configuration file, and run with its defaults.
  if (/[*?[]/.test(realpathSync(data)))
    throw new Error(
      `cannot start Redis in ${data}: Redis reads *, ? and [ in a path as wildcards. ` +
        'Give --data another folder.',
    );
  process.once('exit', lock(data, 'services.lock'));
  for (const name of ['consul', ...REDIS_NAMES, ...SENTINEL_NAMES]) await awaitPreviousExit(data, name);
  // A system without the services holds only the locks of its apps.
  for (const name of brokerNames(BROKERS_MAX)) {
    if (!existsSync(join(data, name))) continue;
    const release = lock(data, join(name, 'lock'));
    release();
  }
}

function lock(data: string, file: string): () => void {
  try {
    return acquireFileLock(join(data, file));
  } catch (error) {
    const { reason, detail } = toFault(error);
    throw new Error(reason === 'store_locked' ? describeLockedFolder(data, detail) : detail, {
      cause: error,
    });
  }
}
