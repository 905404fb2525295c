/** Finds the leaders of the Raft groups among running brokers. */
import { clusterAt, memberAt } from '../cluster/cluster-state.ts';
import type { RunningProcess } from '../install/installed-package.ts';

/** True if each of the brokers reports that they lead the control group and every partition. */
export async function leadAllGroups(brokers: readonly RunningProcess[]): Promise<boolean> {
  const views = await Promise.all(brokers.map(({ url }) => clusterAt({ http: url })));
  return views.every((cluster) => {
    const ids = brokers.map(({ url }) => memberAt(cluster, { http: url })?.id);
    const groups = [cluster, ...cluster.partitions];
    return groups.length > 1 && groups.every(({ leader }) => leader !== undefined && ids.includes(leader));
  });
}

/** Returns the broker that evaluates the rules. @throws if the control group has no leader. */
export async function controlLeaderOf(brokers: readonly RunningProcess[]): Promise<RunningProcess> {
  const cluster = await clusterAt({ http: (brokers[0] as RunningProcess).url });
  const leader = brokers.find(({ url }) => memberAt(cluster, { http: url }).id === cluster.leader);
  if (leader === undefined) throw new Error('the control group has no leader');
  return leader;
}
