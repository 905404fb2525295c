import type { InitialCluster } from '@ringwatch/cluster';
import type { NodeId } from '@ringwatch/raft';

/** Returns the Raft node id of a bootstrap member, or 0 for any other broker. */
export function numberOf({ members }: InitialCluster, brokerId: string): NodeId {
  return members.findIndex(({ id }) => id === brokerId) + 1;
}
