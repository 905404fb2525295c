/** Reads and writes access rules in a file, or in the configuration through config-sync. */
import { chmodSync, chownSync, existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { readAccess, type AccessDocument } from '@ringwatch/access';
import { acquireFileLock, replaceFile } from '@ringwatch/kernel/system';
import { decodeText } from '@ringwatch/kernel/text';
import { BrokerApi, Failure, type GlobalFlags } from '@ringwatch/operator-client';

export interface RulesStore {
  /** Returns undefined if there are no rules. */
  read(): Promise<AccessDocument | undefined>;
  /** Must follow {@link read}. @throws if the rules are invalid, or were changed since the read. */
  write(document: AccessDocument): Promise<void>;
}

/** Runs `work` on the rules at `location`, a path or a URL. A file is locked meanwhile. */
export async function withRules(
  location: string,
  flags: GlobalFlags,
  work: (rules: RulesStore) => Promise<void>,
): Promise<void> {
  if (location.includes('://')) return work(rulesAt(BrokerApi.of({ ...flags, broker: location })));
  await withFileLock(location, () => work(rulesIn(location)));
}

/** Runs `work` while holding the file's lock. */
export async function withFileLock(file: string, work: () => Promise<void>): Promise<void> {
  const unlock = acquireFileLock(`${file}.lock`);
  await work().finally(unlock);
}

/** Replaces a file atomically. It keeps its owner and mode, and a symbolic link stays a link. */
export async function replace(file: string, text: string): Promise<void> {
  if (!existsSync(file)) return replaceFile(file, text);
  const path = realpathSync(file);
  const { mode, uid, gid } = statSync(path);
  await replaceFile(path, text);
  chownSync(path, uid, gid);
  chmodSync(path, mode);
}

function rulesIn(file: string): RulesStore {
  return {
    read: async () =>
      existsSync(file) ? readAccess(decodeText(readFileSync(file), { source: file })) : undefined,
    write: (document) => {
      const text = `${JSON.stringify(document, undefined, 2)}\n`;
      readAccess(text);
      return replace(file, text);
    },
  };
}

function rulesAt(configSync: BrokerApi): RulesStore {
  let version: string | undefined;
  return {
    read: async () => {
      const known = await configSync.accessRules();
      version = known?.version;
      return known?.value;
    },
    write: async (document) => {
      await configSync.writeAccessRules(document, version).catch((error: unknown) => {
        const isConflict = error instanceof Failure && error.reason === 'version_mismatch';
        throw isConflict ? new Failure('the rules were changed concurrently: try again') : error;
      });
    },
  };
}
