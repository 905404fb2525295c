/** Warns the operator who restores a backup that was taken after a deletion, and so cannot undo it. */
import { Failure, type BrokerApi } from '@ringwatch/operator-client';

interface Change {
  readonly kind: string;
  readonly timeMs: number;
  readonly description?: string;
  readonly hostId?: string;
}

/**
 * Returns a warning about the cluster's last deletion before the backup, if there is one.
 * @param time the start of the backup, ISO 8601.
 * @param listOthers returns the backups that `--id` can select, oldest first.
 */
export async function warnOfEarlierDeletion(
  broker: Pick<BrokerApi, 'request'>,
  time: string,
  listOthers?: () => Promise<readonly { readonly id: string; readonly time: string }[]>,
): Promise<string[]> {
  const changes = (await broker.request('GET', 'cluster/changes').catch((error: unknown) => {
    if (!(error instanceof Failure)) throw error;
    return [];
  })) as readonly Change[];
  const deletion = changes.find(
    ({ kind, timeMs }) => ['delete-series', 'delete-host'].includes(kind) && timeMs < Date.parse(time),
  );
  if (deletion === undefined) return [];
  const { timeMs, hostId, description = `host ${hostId}` } = deletion;
  const older = (await listOthers?.())?.findLast((backup) => Date.parse(backup.time) < timeMs);
  const remedy = older === undefined ? 'restore an older backup' : `restore again with --id ${older.id}`;
  const subject = `the deletion of ${new Date(timeMs).toISOString()} (${description})`;
  return [`this backup was taken after ${subject}, and does not undo it; to undo it, ${remedy}`];
}
