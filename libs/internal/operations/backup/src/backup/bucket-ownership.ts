/** `ringwatch store adopt` and `store release`. Both are idempotent. */
import { BackupRoutes, type BrokerApi } from '@ringwatch/operator-client';
import { RestoreSession } from './restore-session.ts';
import { changeBucket } from '../transfer/replica-client.ts';

/** Takes over the history that a former cluster has left in a bucket. @returns the number of its blocks. */
export async function adoptBucket(broker: BrokerApi, bucket: string, isForced = false): Promise<number> {
  const session = await RestoreSession.open(broker, await new BackupRoutes(broker).describe());
  try {
    await session.ready([]);
    const blocks = await changeBucket(broker, bucket, { kind: 'adopt', isForced });
    await session.adoptBlocks();
    return blocks;
  } finally {
    await session.close();
  }
}

/** Gives up the history at the bucket's locations that no route uses. @returns the number of its blocks. */
export function releaseBucket(broker: BrokerApi, bucket: string): Promise<number> {
  return changeBucket(broker, bucket, { kind: 'release' });
}
