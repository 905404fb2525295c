/**
 * `ringwatch store restore --server-files`. The files go first, because they decide the server's stores and
 * listeners. The server then runs until the rest is restored, so its agents reconnect meanwhile.
 */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { toFault } from '@ringwatch/kernel';
import { quoteShell } from '@ringwatch/kernel/text';
import {
  adoptRecoveryKey,
  formatAdvertise,
  readRecoveryKey,
  recoveryKeyIn,
  type RecoveryKey,
} from '@ringwatch/launcher';
import {
  Failure,
  markRestoreFinished,
  markRestoreUnfinished,
  readUnfinishedRestore,
  type BrokerApi,
} from '@ringwatch/operator-client';
import type { Restored, RestoreSource } from '../backup/restore-backup.ts';
import { readServerPart } from './encrypted-part.ts';
import { withLaunchedServer } from './launched-server.ts';
import { SERVER_CONTENTS, type ServerLayout } from './server-part.ts';
import { writeServer } from './write-server.ts';

export interface ServerRestoreOptions {
  /** The data folder, which is fresh or has an unfinished restore. */
  readonly data: string;
  /** The program and the arguments that run `ringwatch start`. */
  readonly launcher: readonly string[];
  readonly key: RecoveryKey | undefined;
  /** The command that repeats this restore. */
  readonly resumeCommand: string;
  /** Restores all other parts. */
  readonly restore: (broker: BrokerApi) => Promise<Restored>;
  readonly log: (line: string) => void;
}

export interface RestoredServer extends Restored {
  readonly server: { readonly data: string; readonly files: number };
}

/** @throws {Failure} before any write if the server's files are unreadable, or the folder is not fresh. */
export async function restoreServer(
  { backup, store }: RestoreSource,
  { data: folder, launcher, key: given, resumeCommand, restore, log }: ServerRestoreOptions,
): Promise<RestoredServer> {
  const data = resolve(folder);
  const isResumed = readUnfinishedRestore(data) !== undefined;
  const hasOwnKey = isResumed && existsSync(recoveryKeyIn(data));
  const key = given ?? (hasOwnKey ? await readRecoveryKey(recoveryKeyIn(data)) : undefined);
  const server = await readServerPart(store, backup, key);
  const { files, notes } = isResumed ? { files: 0, notes: [] } : await writeServer(server, data);
  if (given !== undefined) await adoptRecoveryKey(data, given);
  for (const note of notes) log(note);
  const flags = ['--data', data, ...toStartFlags(server.layout)];
  const start = ['ringwatch', 'start', ...flags].map(quoteShell).join(' ');
  const remedy = [
    `${data} has the server's ${SERVER_CONTENTS}, but not all history and configuration. To finish, run:`,
    `  ${resumeCommand}`,
    'To change a setting first, add its flag to this command, and stop the server once it runs:',
    `  ${start}`,
  ].join('\n');
  markRestoreUnfinished(data, remedy);
  log(`starting the server in ${data} for the restore`);
  try {
    const restored = await withLaunchedServer([...launcher, ...flags], restore, () => log(remedy));
    markRestoreFinished(data);
    return { ...restored, server: { data, files } };
  } catch (error) {
    const { message, exitCode } = error instanceof Failure ? error : new Failure(toFault(error).detail);
    throw new Failure(`${message}\n${remedy}`, exitCode);
  }
}

/** The folder remembers these flags after its first start. */
function toStartFlags({ brokers, isSingle, services, listen }: ServerLayout): string[] {
  const flags = isSingle ? ['--single'] : ['--brokers', String(brokers)];
  if (services !== undefined) flags.push('--with-services', services);
  if (listen === undefined) return flags;
  const advertised = formatAdvertise(listen);
  if (advertised !== listen.address) flags.push('--advertise', advertised);
  return [...flags, '--listen', listen.address];
}
