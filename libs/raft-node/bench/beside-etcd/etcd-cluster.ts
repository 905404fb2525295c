import { startEtcd, type Missing } from '../../../../tools/services/index.mjs';
import type { PutCluster } from './put-cluster.ts';

/** etcd's default timing, which is also raft-node's. */
const TIMING = { heartbeatMs: 100, electionMs: 1_000 };

/** A member's status from etcd's JSON gateway. Ids are 64-bit integers encoded as strings. */
interface MemberStatus {
  readonly header: { readonly member_id: string };
  readonly leader: string;
  readonly version: string;
}

/** Starts three etcd members. Clients connect to the leader, because a forwarded put would cost more. */
export async function startEtcdCluster(): Promise<PutCluster | Missing> {
  const etcd = await startEtcd(TIMING);
  if (etcd.reason !== undefined) return etcd;
  const { members, stop } = etcd;
  const leads = new Map<string, boolean>();
  for (const { url } of members) {
    const response = await fetch(`${url}/v3/maintenance/status`, { method: 'POST', body: '{}' });
    const { header, leader } = (await response.json()) as MemberStatus;
    leads.set(new URL(url).host, header.member_id === leader);
  }
  const addresses = [...leads.keys()].toSorted((a, b) => Number(leads.get(b)) - Number(leads.get(a)));
  return {
    addresses: addresses as [string, ...string[]],
    pids: members.map(({ pid }) => pid),
    stop,
  };
}
