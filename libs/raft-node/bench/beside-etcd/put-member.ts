/**
 * A put server process, started by put-processes.ts. It is either a member of a Raft group, with Raft in a
 * worker thread and default options, or the gRPC server alone, which responds immediately.
 *
 * usage: node put-member.ts raft NODE_ID FOLDER | alone
 */
import { once } from 'node:events';
import { assert } from '@ringwatch/kernel';
import { confStateOf } from '@ringwatch/raft';
import { RaftThread, type ThreadGroup } from '@ringwatch/raft-node';
import { PutMachine } from './put-machine.ts';
import { encodePut } from './put-message.ts';
import type { MemberAddresses, MemberEvent } from './put-processes.ts';
import { PutServer } from './put-server.ts';

const GROUP = 1;

/** Runs a member of the group whose addresses the parent process sends. */
async function serveRaft(nodeId: number, folder: string): Promise<void> {
  const onBroken = (): never => process.kill(process.pid, 'SIGKILL') as never;
  const thread = await RaftThread.start({ nodeId, clusterId: 'bench', folder, onBroken });
  const serving: { group?: ThreadGroup; readonly addresses: Map<number, string> } = { addresses: new Map() };
  const server = await PutServer.listen({
    put: async (key, value) => {
      assert(serving.group !== undefined, 'a put arrived before the group was opened');
      await serving.group.propose(encodePut({ key, value, id: 0 }));
    },
    leader: () => serving.group && serving.addresses.get(serving.group.lead),
  });
  notifyParent({ kind: 'listening', nodeId, peerAddress: thread.address, clientAddress: server.address });
  const [members] = (await once(process, 'message')) as [readonly MemberAddresses[]];
  for (const { nodeId, clientAddress } of members) serving.addresses.set(nodeId, clientAddress);
  const others = members.filter((member) => member.nodeId !== nodeId);
  await thread.setPeers(new Map(others.map(({ nodeId, peerAddress }) => [nodeId, peerAddress])));
  serving.group = await thread.open({
    id: GROUP,
    machine: new PutMachine(),
    members: confStateOf(members.map((member) => member.nodeId)),
    onRole: ({ isLeader }) => {
      if (isLeader) notifyParent({ kind: 'leads', nodeId });
    },
  });
}

/** Responds immediately, which measures the upper bound that gRPC imposes. */
async function serveAlone(): Promise<void> {
  const server: PutServer = await PutServer.listen({ put: async () => {}, leader: () => server.address });
  notifyParent({ kind: 'listening', nodeId: 1, peerAddress: '', clientAddress: server.address });
  await once(process, 'message');
  notifyParent({ kind: 'leads', nodeId: 1 });
}

function notifyParent(event: MemberEvent): void {
  process.send?.(event);
}

process.on('disconnect', () => process.exit());
const [mode, nodeId, folder = ''] = process.argv.slice(2);
if (mode === 'alone') await serveAlone();
else await serveRaft(Number(nodeId), folder);
