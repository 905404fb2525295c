/** Calls the leaders of all partitions about the storage clusters that hosts were routed away from. */
import type { BrokerApi } from '@ringwatch/operator-client';
import { callReplicas } from './replica-client.ts';

/** Lists the hosts that still have history in a former storage cluster. */
export async function listUnmovedHosts(broker: BrokerApi): Promise<string[]> {
  const responses = await callReplicas(broker, (replica) => replica.listUnmovedHosts());
  return [...new Set(responses.flatMap(({ hostIds }) => hostIds))];
}

/** Moves the blocks of the `hosts` that are routed to `cluster`. @returns the number of blocks. */
export async function moveBlocks(broker: BrokerApi, cluster: string, hosts: string): Promise<number> {
  let moved = 0;
  await callReplicas(broker, async (replica) => {
    for (;;) {
      const response = await replica.moveBlocks(cluster, hosts);
      if (response.blocks === 0) return response;
      moved += response.blocks;
    }
  });
  return moved;
}

/** It is idempotent. @returns the storage clusters that hosts were detached from. */
export async function detachStorage(broker: BrokerApi): Promise<string[]> {
  const responses = await callReplicas(broker, (replica) => replica.detachStorage());
  return [...new Set(responses.flatMap(({ clusters }) => clusters))];
}
