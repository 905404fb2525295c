/** Finds the data folder of a system that a command has reached by its address. */
import { dirname } from 'node:path';
import type { Cluster } from '@ringwatch/contracts';
import type { Status } from '@ringwatch/operator-client';
import { readBrokerId } from './data-folder.ts';
import { readRunningRecord } from './running-record.ts';

/**
 * Returns undefined unless `ringwatch start` runs the cluster on this machine, in a readable folder.
 * @param nearest the folder that the command has found. A broker of release 0.5.0 reports none.
 */
export function findServerFolder(
  { members }: Pick<Cluster, 'members'>,
  { dataDir }: Pick<Status, 'dataDir'>,
  nearest: string | undefined,
): string | undefined {
  return [nearest, dataDir && dirname(dataDir)].find((data) => {
    if (!data || readRunningRecord(data) === undefined) return false;
    const brokerId = readBrokerId(data);
    return members.some(({ id }) => id === brokerId);
  });
}
