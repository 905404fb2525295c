/** Where access rules are: in a file, or in the configuration, by the URL of a config-sync. */
import { chmodSync, chownSync, existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { readAccess, type AccessDocument } from '@ringwatch/access';
import { acquireFileLock, replaceFile } from '@ringwatch/kernel/system';
import { BrokerApi, Failure, type GlobalFlags } from './broker-api.ts';
import { decodeText } from '@ringwatch/kernel/internal/text';

export interface RulesPlace {
  /** Undefined where there are none. */
  read(): Promise<AccessDocument | undefined>;
  /** After {@link read}. @throws rather than write what no process would take, or undo another change. */
  write(document: AccessDocument): Promise<void>;
}

/** Has `work` change the rules at `place`, one after the other. */
export async function withRules(
  place: string,
  flags: GlobalFlags,
  work: (rules: RulesPlace) => Promise<void>,
): Promise<void> {
  if (place.includes('://')) return work(rulesAt(BrokerApi.of({ ...flags, broker: place })));
  await alone(place, () => work(rulesIn(place)));
}

/** Has `work` change a file, one after the other. */
export async function alone(file: string, work: () => Promise<void>): Promise<void> {
  const unlock = acquireFileLock(`${file}.lock`);
  await work().finally(unlock);
}

/** Writes what processes read: they still can afterwards, and a link stays one. */
export async function replace(file: string, text: string): Promise<void> {
  if (!existsSync(file)) return replaceFile(file, text);
  const path = realpathSync(file);
  const { mode, uid, gid } = statSync(path);
  await replaceFile(path, text);
  chownSync(path, uid, gid);
  chmodSync(path, mode);
}

function rulesIn(file: string): RulesPlace {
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

function rulesAt(configSync: BrokerApi): RulesPlace {
  let version: string | undefined;
  return {
    read: async () => {
      const known = await configSync.accessRules();
      version = known?.version;
      return known?.value;
    },
    write: async (document) => {
      await configSync.writeAccessRules(document, version).catch((error: unknown) => {
        const isLate = error instanceof Failure && error.reason === 'version_mismatch';
        throw isLate ? new Failure('someone else has changed the rules meanwhile: try again') : error;
      });
    },
  };
}
