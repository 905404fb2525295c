/** `ringwatch store restore`: opens a plain or an incremental backup, and restores it where the flags say. */
import { quoteShell } from '@ringwatch/kernel/text';
import type { RecoveryKey } from '@ringwatch/launcher';
import { readUnfinishedRestore, type BrokerApi } from '@ringwatch/operator-client';
import { openBackup, partsIn } from './backup/backup-folder.ts';
import {
  restoreParts,
  type Restored,
  type RestoreOptions,
  type RestoreSource,
} from './backup/restore-backup.ts';
import { isIncremental, withRepository, type S3Flags } from './incremental/destination.ts';
import {
  openIncremental,
  restoreIncremental,
  type RestoredIncremental,
} from './incremental/restore-incremental.ts';
import { countServerFiles } from './server/encrypted-part.ts';
import { restoreServer, type RestoredServer } from './server/restore-server.ts';
import { SERVER_CONTENTS } from './server/server-part.ts';
import { requireFreshFolder } from './server/write-server.ts';
import { send } from './transfer/report-transfer.ts';

export interface RestoreRequest extends Omit<RestoreOptions, 'send'>, S3Flags {
  /** The incremental backup. Default: the newest. */
  readonly id?: string;
  /** Reports per second. */
  readonly rate: number | undefined;
}

export type RestoreTarget =
  | { readonly kind: 'system'; readonly broker: BrokerApi }
  | {
      readonly kind: 'folder';
      readonly data: string;
      readonly launcher: readonly string[];
      readonly key: RecoveryKey | undefined;
    };

export type RestoreResult = Restored & Partial<RestoredIncremental & RestoredServer>;

interface OpenedBackup extends RestoreSource {
  readonly id?: string;
  readonly restore: (broker: BrokerApi, options: RestoreOptions) => Promise<Restored>;
}

/** @throws {Failure} */
export async function restoreFrom(
  destination: string,
  target: RestoreTarget,
  request: RestoreRequest,
): Promise<RestoreResult> {
  if (target.kind === 'folder' && readUnfinishedRestore(target.data) === undefined)
    await requireFreshFolder(target.data);
  return withBackup(destination, request, (opened) => {
    const restore = (broker: BrokerApi, sameRedis = request.sameRedis): Promise<Restored> =>
      opened.restore(broker, { ...request, sameRedis, send: (pages) => send(broker, pages, request.rate) });
    if (target.kind === 'system') {
      if (request.only === undefined) request.log(describeOmission(opened));
      return restore(target.broker);
    }
    return restoreServer(opened, {
      ...target,
      resumeCommand: formatResumeCommand(destination, opened, target.data, request),
      // The restored server replaces the original, so it takes over the original's storage clusters.
      restore: (broker) => restore(broker, true),
      log: request.log,
    });
  });
}

async function withBackup<T>(
  destination: string,
  request: RestoreRequest,
  use: (opened: OpenedBackup) => Promise<T>,
): Promise<T> {
  if (request.id === undefined && !isIncremental(destination)) {
    const source = { backup: await openBackup(destination), store: partsIn(destination) };
    return use({ ...source, restore: (broker, options) => restoreParts(broker, source, options) });
  }
  return withRepository(destination, request, async (repository) => {
    const opened = await openIncremental(repository, request.id);
    return use({ ...opened, restore: (broker, options) => restoreIncremental(broker, opened, options) });
  });
}

function describeOmission({ backup }: RestoreSource): string {
  if (countServerFiles(backup) === undefined)
    return `this backup has none of the server's ${SERVER_CONTENTS}, which only a backup on the server has`;
  return `this restore omits the server's ${SERVER_CONTENTS}; --server-files restores them into a new folder`;
}

function formatResumeCommand(
  destination: string,
  { id }: OpenedBackup,
  data: string,
  { adopt }: RestoreRequest,
): string {
  const words = [destination, '--data', data, '--server-files'];
  if (id !== undefined) words.push('--id', id);
  if (adopt === true) words.push('--adopt');
  return `ringwatch store restore ${words.map(quoteShell).join(' ')}`;
}
