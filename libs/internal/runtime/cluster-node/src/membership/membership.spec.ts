import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { InitialCluster } from '@ringwatch/cluster';
import { profileOf } from '@ringwatch/cluster/fake';
import { MemoryLogger } from '@ringwatch/kernel/fake';
import { systemClock } from '@ringwatch/kernel/system';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { numberOf } from '../node-id.ts';
import { saveClusterFile } from './cluster-file.ts';
import type { GreetingClient, GreetingHandler } from './greeting-protocol.ts';
import { openMembership, type Membership, type MembershipConfig } from './membership.ts';

/** The listener at each address. Broker `a`, which the tests open, listens at `a`. */
const listeners = new Map<string, Pick<GreetingHandler, 'greet'>>();
afterEach(() => listeners.clear());

const greeter: GreetingClient = {
  ask: async (asker, addresses) =>
    new Map(
      addresses.map((address) => {
        const greeting = listeners.get(address)?.greet(asker);
        return [address, greeting && { ...greeting, offsetMs: 0 }];
      }),
    ),
  propose: () => Promise.reject(new Error('no test joins a cluster')),
  close: () => undefined,
};

function foundingOf(clusterId: string, ...ids: string[]): InitialCluster {
  return { clusterId, partitions: 1, members: ids.map((id) => profileOf(id)), replicas: [ids] };
}

/** Opens the directory of broker `a`, which belongs to `founding`, or an empty directory. */
async function open(
  config: Omit<MembershipConfig, 'dataDir'>,
  founding?: InitialCluster,
): Promise<Membership> {
  const dataDir = mkdtempSync(join(tmpdir(), 'ringwatch-membership-'));
  if (founding !== undefined) await saveClusterFile(dataDir, { version: 1, brokerId: 'a', founding });
  const membership = await openMembership({
    config: { ...config, dataDir },
    profileOf: (id) => profileOf(id),
    greeter,
    listen: async (handler) => {
      listeners.set('a', handler);
      return async () => void listeners.delete('a');
    },
    clock: systemClock,
    logger: new MemoryLogger(),
  });
  onTestFinished(membership.close);
  return membership;
}

/** Starts broker `b` of the cluster `founding`. It reports `yours` as the node id of every sender. */
function startPeer(founding: InitialCluster, yours?: number): void {
  const greeting = { member: profileOf('b'), sees: [], founding, nodeId: numberOf(founding, 'b'), yours };
  listeners.set('b', { greet: () => greeting });
}

test('a broker whose peers belong to another cluster does not start', async () => {
  startPeer(foundingOf('theirs', 'b', 'c'));
  const opened = open({ peers: ['b'] }, foundingOf('ours', 'a', 'b'));
  await expect(opened).rejects.toMatchObject({ code: 'failed_precondition', reason: 'other_cluster' });
});

test('a member starts whether its peers are reachable or not', async () => {
  const ours = foundingOf('ours', 'a', 'b');
  startPeer(ours);
  expect(await open({ peers: ['b'] }, ours)).toMatchObject({ nodeId: 1 });
  expect(await open({ peers: ['unreachable'] }, ours)).toMatchObject({ nodeId: 1 });
});

test('a removed broker does not start', async () => {
  const ours = foundingOf('ours', 'a', 'b');
  startPeer(ours, 0);
  await expect(open({ peers: ['b'] }, ours)).rejects.toMatchObject({ reason: 'forgotten_member' });
});

test('a broker that is listed in its own --peers does not start', async () => {
  await expect(open({ peers: ['a'] })).rejects.toMatchObject({ reason: 'own_peer' });
});

test('a different partition count is rejected before the broker joins', async () => {
  startPeer(foundingOf('ours', 'b', 'c'));
  const detail = '--partitions is 2, but the cluster has 1; omit the flag and RINGWATCH_PARTITIONS';
  const opened = open({ peers: ['b'], partitions: 2 });
  await expect(opened).rejects.toMatchObject({ reason: 'other_partitions', detail });
});
