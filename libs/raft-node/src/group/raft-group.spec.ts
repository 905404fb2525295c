import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FakeClock, MemoryLogger, SeededRandom } from '@ringwatch/kernel/fake';
import { confStateOf, newMessage, NO_DATA, type Message } from '@ringwatch/raft';
import { expect, test } from 'vitest';
import { MemoryHub } from '../peers/memory-transport.ts';
import { MultiRaft } from '../multi-raft.ts';
import { nodeLogDisk } from '../wal/node-log-disk.ts';
import type { RaftGroup } from './raft-group.ts';
import { SnapshotFiles } from './snapshot-files.ts';
import { readSnapshot, snapshotOf } from './snapshot-source.ts';
import type { StateMachine } from './state-machine.ts';
import { Wal } from '../wal/wal.ts';

const GROUP = 1;
const SEED = 20_261_121;
const members = confStateOf([1, 2]);

/** A stateless state machine. */
const machine: StateMachine = {
  apply: (_entries, done) => done(),
  snapshot: (done) => done(snapshotOf(NO_DATA)),
  restore: (_index, source, done) => {
    readSnapshot(source);
    done();
  },
};

/** Node 1 is the leader. The test plays learner 2, which reads each snapshot and then reports failure. */
async function leaderOfLearner() {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-group-'));
  const waiting: (() => void)[] = [];
  const later = (callback: () => void): void => void waiting.push(callback);
  const [hub, clock, logger] = [new MemoryHub(later), new FakeClock(), new MemoryLogger()];
  const shared = { clock, random: new SeededRandom(SEED), onBroken: () => undefined };
  const [transport, peer] = [hub.join(1), hub.join(2)];
  const snapshots = join(folder, 'snapshots');
  const raft = new MultiRaft({
    ...shared,
    nodeId: 1,
    wal: Wal.open({ ...shared, disk: nodeLogDisk, folder: join(folder, 'wal'), segmentBytes: 64 * 1024 }),
    snapshots: new SnapshotFiles(nodeLogDisk, snapshots),
    transport,
    defer: later,
    logger,
  });
  const taken: string[] = [];
  peer.start({
    onMessages: (_from, messages) => {
      for (const { message } of messages) {
        if (message.type !== 'MsgApp') continue;
        // The learner's log is empty.
        const refusal = {
          ...newMessage('MsgAppResp', 2, 1, message.term),
          index: message.index,
          reject: true,
        };
        peer.send(1, GROUP, refusal);
      }
      peer.flush();
    },
    onUnreachable: () => undefined,
    onSnapshot: () => {
      const chunks: Uint8Array[] = [];
      const finish = (done: (accepted: boolean) => void): void => {
        taken.push(Buffer.concat(chunks).toString());
        done(false);
      };
      return { write: (chunk) => void chunks.push(Buffer.from(chunk)), finish, abort: () => undefined };
    },
  });
  transport.setPeers(new Map([[2, 'hub']]));
  peer.setPeers(new Map([[1, 'hub']]));
  const whole: StateMachine = { ...machine, snapshot: (done) => done(snapshotOf(Buffer.from('state'))) };
  const group = raft.open({ id: GROUP, machine: whole, members: confStateOf([1]) });
  const run = (): void => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) next();
  };
  group.campaign();
  run();
  const added = { kind: 'v1', type: 'ConfChangeAddLearnerNode', nodeId: 2, context: NO_DATA } as const;
  void group.changeMembers(added);
  for (let i = 0; i < 20 && taken.length === 0; i++) {
    peer.send(1, GROUP, newMessage('MsgHeartbeatResp', 2, 1, group.term));
    peer.flush();
    await clock.advance(100);
    run();
  }
  return { raft, group, peer, taken, logger, snapshots, run, clock };
}

/** Node 1 is a real node, and the test plays node 2. Deferred callbacks run only on `run`. */
function nodeWithFakePeer() {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-group-'));
  const waiting: (() => void)[] = [];
  const later = (callback: () => void): void => void waiting.push(callback);
  const hub = new MemoryHub(later);
  const transport = hub.join(1);
  const shared = { clock: new FakeClock(), random: new SeededRandom(SEED), onBroken: () => undefined };
  const raft = new MultiRaft({
    ...shared,
    nodeId: 1,
    wal: Wal.open({ ...shared, disk: nodeLogDisk, folder: join(folder, 'wal'), segmentBytes: 64 * 1024 }),
    snapshots: new SnapshotFiles(nodeLogDisk, join(folder, 'snapshots')),
    transport,
    defer: later,
  });
  const received: Message[] = [];
  const peer = hub.join(2);
  peer.start({
    onMessages: (_from, messages) => received.push(...messages.map(({ message }) => message)),
    onUnreachable: () => undefined,
    onSnapshot: () => undefined,
  });
  transport.setPeers(new Map([[2, 'hub']]));
  peer.setPeers(new Map([[1, 'hub']]));
  const group: RaftGroup = raft.open({ id: GROUP, machine, members });
  const run = (): void => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) next();
  };
  return { raft, group, peer, received, run };
}

test('a corrupt snapshot is detected when sent, logged once, and replaced by a new snapshot', async () => {
  const { raft, group, peer, taken, logger, snapshots, run, clock } = await leaderOfLearner();
  expect(taken).toHaveLength(1);
  const [file] = readdirSync(snapshots);
  const path = join(snapshots, file as string);
  const bytes = readFileSync(path);
  bytes.writeUInt8(bytes.readUInt8(50) ^ 1, 50);
  writeFileSync(path, bytes);
  for (let i = 0; i < 40 && taken.length < 2; i++) {
    // The learner has lost the snapshot: it responds to heartbeats but has no entries.
    peer.send(1, GROUP, newMessage('MsgHeartbeatResp', 2, 1, group.term));
    peer.flush();
    await clock.advance(100);
    run();
  }
  expect(taken).toEqual(['state', 'state']);
  const logged = logger.lines.filter(({ message }) => message.includes('is corrupt'));
  expect(logged).toHaveLength(1);
  await raft.close();
});

test('a snapshot at a committed index is declined, and the sender receives the commit index', async () => {
  const { raft, group, peer, received, run } = nodeWithFakePeer();
  run();
  const message = newMessage('MsgSnap', 2, 1, 5);
  message.snapshot = { index: group.committed, term: 1, confState: members, data: NO_DATA };
  let taken: boolean | undefined;
  peer.sendSnapshot(1, { group: GROUP, message }, snapshotOf(NO_DATA), (accepted) => (taken = accepted));
  run();
  expect(taken).toBe(false);
  expect(received).toMatchObject([{ type: 'MsgAppResp', term: 5, index: group.committed, reject: false }]);
  await raft.close();
});
