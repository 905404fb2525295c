/** Reads a broker's view of its cluster over HTTP. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Cluster, ClusterMember } from '@ringwatch/contracts';
import type { ChildApp } from '@ringwatch/testing';

const LOOK_EVERY_MS = 200;

export async function clusterAt({ http }: Pick<ChildApp, 'http'>): Promise<Cluster> {
  return (await (await fetch(`${http}/api/v1/cluster`)).json()) as Cluster;
}

/**
 * Waits until the cluster has `count` members that all hold partitions, and every partition's replicas and
 * leader match the map.
 */
export async function settled(broker: Pick<ChildApp, 'http'>, count: number): Promise<Cluster> {
  for (;;) {
    const cluster = await clusterAt(broker);
    const { members, partitions } = cluster;
    const areThere = partitions.every(({ leader, wanted, replicas }) => {
      return leader === wanted[0] && wanted.toSorted().join() === replicas.toSorted().join();
    });
    const holders = new Set(partitions.flatMap(({ replicas }) => replicas));
    if (areThere && members.length === count && members.every(({ id }) => holders.has(id))) return cluster;
    await delay(LOOK_EVERY_MS);
  }
}

/** Resolves when all brokers agree on the members, the map and the placement of partitions. */
export async function agreed(brokers: readonly Pick<ChildApp, 'http'>[]): Promise<void> {
  for (;;) {
    const known = (await Promise.all(brokers.map(clusterAt))).map(({ epoch, members, partitions }) => {
      const places = partitions.map(({ leader, wanted, replicas }) => ({ leader, wanted, replicas }));
      return JSON.stringify([epoch, members.map(({ id, state }) => [id, state]), places]);
    });
    if (new Set(known).size === 1) return;
    await delay(LOOK_EVERY_MS);
  }
}

/** Returns the member with the address `http`. */
export function memberAt({ members }: Cluster, { http }: Pick<ChildApp, 'http'>): ClusterMember {
  return members.find(({ addresses }) => http.endsWith(`/${addresses['http']}`)) as ClusterMember;
}

/** Removes a member through another broker, and retries while its history is still being copied. */
export async function leave({ http }: Pick<ChildApp, 'http'>, { id }: ClusterMember): Promise<void> {
  for (;;) {
    const answer = await fetch(`${http}/api/v1/cluster/members/${id}/leave`, { method: 'POST' });
    if (answer.status === 204) return;
    const text = await answer.text();
    if (!text.includes('history_incomplete')) throw new Error(`the leave request failed: ${text}`);
    await delay(LOOK_EVERY_MS);
  }
}
