/** Backs up and restores the pasts of hosts: their labels over time, their silences and their retirements. */
import type { BrokerResponses } from '@ringwatch/contracts/internal/http';
import { Failure, type BrokerApi } from '@ringwatch/operator-client';
import { BlockTarget } from '../incremental/block-target.ts';
import { locateReplicas, onLeader, retryTransient, type ReplicaClient } from '../transfer/replica-client.ts';
import type { Backup } from './backup-folder.ts';
import { readPart, type PartStore } from './part-files.ts';
import type { BackupRetirement } from './retirement-copy.ts';

/** A line of the part `pasts`. */
export type BackupPast = BrokerResponses['listPasts']['pasts'][number];

const CONCURRENT_HOSTS = 16;

/** Yields JSON texts. `onGap` is called for each partition that cannot be read. */
export async function* readPasts(
  broker: BrokerApi,
  isWanted: (hostId: string) => boolean,
  onGap: (failure: Failure) => void,
): AsyncGenerator<string[]> {
  for (const [partition, replicas] of (await locateReplicas(broker)).replicas.entries()) {
    try {
      for (let after: string | undefined = ''; after !== undefined;) {
        const from: string = after;
        const { pasts, next } = await onLeader(partition, running(replicas), (replica) =>
          replica.listPasts(from),
        );
        const wanted = pasts.filter(({ hostId }) => isWanted(hostId));
        if (wanted.length > 0) yield wanted.map((past) => JSON.stringify(past));
        after = next;
      }
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      onGap(error);
    }
  }
}

/** Call it when the hosts exist and are retired. */
export async function restorePasts(
  broker: BrokerApi,
  store: PartStore,
  parts: Backup['parts'],
): Promise<void> {
  const cluster = await locateReplicas(broker);
  const target = new BlockTarget(broker, cluster, false);
  for await (const page of readPages(store, parts)) {
    const byHost = new Map(page.map((past) => [past.hostId, past]));
    for (const { partition, hostIds } of await target.group([...byHost.keys()])) {
      const replicas = running(cluster.replicas[partition]);
      const restore = (hostId: string): Promise<void> =>
        retryTransient(() =>
          onLeader(partition, replicas, (one) => one.restorePast(byHost.get(hostId) as BackupPast)),
        );
      while (hostIds.length > 0) await Promise.all(hostIds.splice(0, CONCURRENT_HOSTS).map(restore));
    }
  }
}

/** A backup without pasts still has the times of the retirements that were in force. */
async function* readPages(store: PartStore, parts: Backup['parts']): AsyncGenerator<readonly BackupPast[]> {
  if (parts?.pasts !== undefined) return yield* readPart<BackupPast>(store, parts.pasts);
  for await (const page of readPart<BackupRetirement>(store, parts?.retirements))
    yield page.map(({ hostId, by, atMs, latestMs }) => {
      const untilMs = Math.max(atMs, latestMs);
      return { hostId, periods: [], runs: [], endsMs: [untilMs], retirement: { by, atMs, untilMs } };
    });
}

function running(replicas: readonly ReplicaClient[] = []): ReplicaClient[] {
  return replicas.filter(({ isDown }) => !isDown);
}
