import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { confStateOf, newMessage, type Message } from '@ringwatch/raft';
import { expect, onTestFinished, test, vi } from 'vitest';
import { MultiRaft } from '../multi-raft.ts';
import { MemoryHub } from '../peers/memory-transport.ts';
import { nodeLogDisk } from '../wal/node-log-disk.ts';
import { Wal } from '../wal/wal.ts';
import type { RaftGroup } from './raft-group.ts';
import { SnapshotFiles } from './snapshot-files.ts';
import { snapshotOf } from './snapshot-source.ts';
import type { StateMachine } from './state-machine.ts';

const SEGMENT_BYTES = 65_536;
const WAIT = { timeout: 20_000, interval: 5 };
const machine: StateMachine = {
  apply: (_, done) => done(),
  snapshot: (done) => done(snapshotOf(Buffer.from('state'))),
  restore: (_, source, done) => {
    source.close();
    done();
  },
};

function start(folder: string) {
  const clock = new FakeClock();
  const shared = { clock, random: new SeededRandom(1), onBroken: () => undefined };
  const sizes = { segmentBytes: SEGMENT_BYTES, limitBytes: 64 * SEGMENT_BYTES };
  const wal = Wal.open({ ...shared, ...sizes, disk: nodeLogDisk, folder: join(folder, 'wal') });
  const transport = new MemoryHub((callback) => callback()).join(1);
  const sent: Message[] = [];
  vi.spyOn(transport, 'send').mockImplementation((_to, _group, message) => void sent.push(message));
  const snapshots = new SnapshotFiles(nodeLogDisk, join(folder, 'snapshots'));
  const defer = (turn: () => void): void => void setImmediate(turn);
  const raft = new MultiRaft({ ...shared, nodeId: 1, wal, snapshots, transport, defer });
  onTestFinished(() => raft.close());
  /** Delivers a message, and returns the response. */
  const respond = async (group: RaftGroup, message: Message): Promise<Message | undefined> => {
    sent.length = 0;
    group.step(message);
    await expect.poll(() => sent.length, WAIT).toBeGreaterThan(0);
    return sent[0];
  };
  return { raft, wal, clock, respond };
}

/** Starts a node that was the sole voter of group 1 in term 2, wrote about five segments, and retired it. */
async function retired() {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-tombstone-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const node = start(folder);
  const group = node.raft.open({ id: 1, machine, members: confStateOf([1]) });
  group.campaign();
  await expect.poll(() => group.isLeader, WAIT).toBe(true);
  for (let i = 0; i < 20; i++) await group.propose(Buffer.alloc(SEGMENT_BYTES / 4));
  group.takeSnapshot();
  await expect.poll(() => group.stats().snapshotsTaken, WAIT).toBe(1);
  const [snapshotFile] = readdirSync(join(folder, 'snapshots')) as [string];
  await node.raft.retire(1);
  return { ...node, folder, snapshotFile, lastIndex: group.lastIndex };
}

test('retiring a group frees its segments and snapshots, also after a crash midway', async () => {
  const { raft, wal, clock, folder, snapshotFile } = await retired();
  const segments = async (): Promise<number> => clock.advance(100).then(() => wal.stats.segments);
  await expect.poll(segments, WAIT).toBe(1);
  expect(readdirSync(join(folder, 'snapshots'))).toEqual([]);
  await raft.close();
  writeFileSync(join(folder, 'snapshots', snapshotFile), 'left behind');
  expect(start(folder).raft.stored).toEqual({ logs: [], retired: [1] });
  expect(readdirSync(join(folder, 'snapshots'))).toEqual([]);
});

test('a node that rejoins after a restart keeps the promises of its deleted log', async () => {
  const { raft: before, folder, lastIndex } = await retired();
  await before.close();
  const { raft, respond } = start(folder);
  const group = raft.open({ id: 1, machine, members: confStateOf([1]) });
  expect([group.term, group.lastIndex, group.status().confState.voters]).toEqual([2, 0, []]);
  const isGranted = async (term: number, index: number): Promise<boolean> => {
    const response = await respond(group, { ...newMessage('MsgVote', 2, 1, term), index, logTerm: 2 });
    return response?.reject === false;
  };
  // It voted for itself in term 2.
  expect(await isGranted(2, lastIndex)).toBe(false);
  expect(await isGranted(3, lastIndex - 1)).toBe(false);
  expect(await isGranted(4, lastIndex)).toBe(true);
  const delayed = { ...newMessage('MsgHeartbeat', 2, 1, 4), commit: lastIndex };
  expect((await respond(group, delayed))?.type).toBe('MsgHeartbeatResp');
  expect(group.failed).toBeUndefined();
});

test('a node that replays a configuration in which it was the sole voter does not elect itself', async () => {
  const { raft, respond } = await retired();
  const group = raft.open({ id: 1, machine });
  const snapshot = { index: 1, term: 1, confState: confStateOf([1]), data: new Uint8Array() };
  await respond(group, { ...newMessage('MsgSnap', 2, 1, 3), snapshot });
  await expect.poll(() => group.status().applied, WAIT).toBe(1);
  group.campaign();
  expect(group.status()).toMatchObject({ confState: { voters: [1] }, softState: { role: 'StateFollower' } });
});
