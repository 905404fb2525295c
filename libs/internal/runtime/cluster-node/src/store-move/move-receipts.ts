/** Identifies the Redis servers that a copy was verified on, and later checks that they still have it. */
import { isDeepStrictEqual } from 'node:util';
import { Fault } from '@ringwatch/kernel';
import type { PrimaryFacts, StorageClusters } from '@ringwatch/metrics-store';
import { MAIN_CLUSTER, type StoreIdentity } from '@ringwatch/partition';
import { z } from 'zod';
import type { ReplicaSet } from '../hosting/replica-set.ts';

/** The storage clusters of the move, each with the number of keys that it had evicted. */
const receiptSchema = z.object({ version: z.literal(1), evictedKeys: z.record(z.string(), z.number()) });

export interface Destination {
  readonly cluster: string;
  readonly identity: StoreIdentity;
  readonly evictedKeys: number;
  readonly primaries: PrimaryFacts[];
}

type Partitions = Pick<ReplicaSet, 'clusterId' | 'count' | 'replicas'>;

export async function readDestination(clusters: StorageClusters, cluster: string): Promise<Destination> {
  const { store } = clusters.get(cluster);
  const identity = await store.identity(true);
  const primaries = await store.destination.readPrimaries();
  const evictedKeys = primaries.reduce((sum, primary) => sum + (primary.evictedKeys ?? 0), 0);
  return { cluster, identity, evictedKeys, primaries };
}

export async function writeReceipts(
  clusters: StorageClusters,
  partitions: Partitions,
  destinations: readonly Destination[],
): Promise<void> {
  const evictedKeys = Object.fromEntries(destinations.map((one) => [one.cluster, one.evictedKeys]));
  const receipt = JSON.stringify({ version: 1, evictedKeys });
  await Promise.all(
    destinations.map(({ cluster }) =>
      clusters.get(cluster).store.destination.writeReceipt(partitions, receipt),
    ),
  );
}

/** Describes a loss since the receipts were written. @throws {Fault} `unavailable` if that is unknown. */
export async function findLoss(
  clusters: StorageClusters,
  partitions: Partitions,
): Promise<string | undefined> {
  const read = (cluster: string) => clusters.get(cluster).store.destination.readReceipt(partitions);
  const receipt = await read(MAIN_CLUSTER);
  const verified = parseReceipt(receipt);
  if (verified === undefined) return describeReplacement(MAIN_CLUSTER);
  for (const [cluster, evictedBefore] of Object.entries(verified.evictedKeys)) {
    const { evictedKeys } = await readDestination(clusters, cluster);
    if ((await read(cluster)) !== receipt) return describeReplacement(cluster);
    // A restart resets the counter.
    if (evictedKeys > 0 && evictedKeys !== evictedBefore)
      return `storage cluster "${cluster}" has evicted keys`;
  }
  for (const { state, targets } of partitions.replicas) {
    for (const tier of state.routes.tiers.filter((one) => state.routes.isRouted(one))) {
      const identity = await clusters.get(tier).store.identity(true);
      const mark = targets.markOf(tier);
      if (mark?.lostUntil !== undefined)
        return `storage tier "${tier}" has lost data that the log no longer retains`;
      if (!isDeepStrictEqual(mark?.identity, identity))
        throw new Fault('unavailable', `the brokers are still checking storage tier "${tier}" for losses`);
    }
  }
  return undefined;
}

function parseReceipt(receipt = ''): z.output<typeof receiptSchema> | undefined {
  try {
    return receiptSchema.parse(JSON.parse(receipt));
  } catch {
    return undefined;
  }
}

function describeReplacement(cluster: string): string {
  return `storage cluster "${cluster}" was emptied, replaced or started from an older copy`;
}
