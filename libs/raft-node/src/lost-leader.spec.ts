import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { confStateOf, NO_DATA } from '@ringwatch/raft';
import { expect, test, vi } from 'vitest';
import { SnapshotFiles } from './group/snapshot-files.ts';
import { snapshotOf } from './group/snapshot-source.ts';
import { MultiRaft } from './multi-raft.ts';
import { MemoryHub } from './peers/memory-transport.ts';
import type { PeerHandler } from './peers/peer-transport.ts';
import { nodeLogDisk } from './wal/node-log-disk.ts';
import { Wal } from './wal/wal.ts';

const IDS = [1, 2, 3];
const GROUPS = 16;
const STEP_MS = 10;

/** Starts three nodes with the same groups and up to STEP_MS of latency. Time advances only in `pass`. */
function cluster(members = confStateOf(IDS)) {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-lost-leader-'));
  const waiting: (() => void)[] = [];
  const later = (callback: () => void): void => void waiting.push(callback);
  const [hub, clock] = [new MemoryHub(later), new FakeClock()];
  const machine = {
    apply: (_: unknown, done: () => void) => done(),
    snapshot: (done: (source: ReturnType<typeof snapshotOf>) => void) => done(snapshotOf(NO_DATA)),
    restore: (_: number, source: { close(): void }, done: () => void) => {
      source.close();
      done();
    },
  };
  const handlers = new Map<number, PeerHandler | undefined>();
  /** The pulses of the first node. */
  const rests: number[] = [];
  const nodes = IDS.map((nodeId): MultiRaft => {
    const shared = { clock, random: new SeededRandom(nodeId), onBroken: () => undefined };
    const sizes = { segmentBytes: 64 * 1024, limitBytes: 1024 * 1024 };
    const transport = hub.join(nodeId);
    const start = vi.spyOn(transport, 'start');
    const disk = nodeLogDisk;
    const wal = Wal.open({ ...shared, ...sizes, disk, folder: join(folder, `${nodeId}`, 'wal') });
    const snapshots = new SnapshotFiles(disk, join(folder, `${nodeId}`, 'snapshots'));
    const onPulse = (restMs: number): void => {
      if (nodeId === 1) rests.push(restMs);
    };
    const raft = new MultiRaft({ ...shared, nodeId, wal, snapshots, transport, defer: later, onPulse });
    handlers.set(nodeId, start.mock.calls[0]?.[0]);
    transport.setPeers(new Map(IDS.filter((id) => id !== nodeId).map((id) => [id, 'hub'])));
    for (let id = 1; id <= GROUPS; id++) raft.open({ id, machine, members });
    return raft;
  });
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += STEP_MS) {
      await clock.advance(STEP_MS);
      for (let i = waiting.length; i > 0; i--) waiting.shift()?.();
    }
  };
  return { hub, nodes, handlers, pass, rests };
}

test('when a node exits, all of its groups elect new leaders before an election timeout', async () => {
  const { nodes, pass } = cluster();
  const [first, ...others] = nodes as [MultiRaft, ...MultiRaft[]];
  for (const group of first.groups()) group.campaign();
  await pass(500);
  expect([...first.groups()].filter(({ isLeader }) => isLeader)).toHaveLength(GROUPS);
  void first.close();
  await pass(500);
  const led = others.map((node) => [...node.groups()].filter(({ isLeader }) => isLeader).length);
  expect(led).toEqual([GROUPS / 2, GROUPS / 2]);
});

test('when a node falls silent, all its groups elect leaders just after the shortest timeout', async () => {
  const { hub, nodes, pass } = cluster();
  const [first, ...others] = nodes as [MultiRaft, ...MultiRaft[]];
  for (const group of first.groups()) group.campaign();
  await pass(500);
  for (const { nodeId } of others) hub.cut(1, nodeId);
  await pass(1_400);
  const led = others.flatMap((node) => [...node.groups()].filter(({ isLeader }) => isLeader));
  expect(led).toHaveLength(GROUPS);
});

const SKEWS_MS = [0, 30, 70, 90, 100, 110, 130, 200];

test.each(SKEWS_MS.flatMap((skewMs) => ['equal', 'shorter', 'longer'].map((log) => ({ skewMs, log }))))(
  'a survivor that sees the reset $skewMs ms later, with a log that is $log, costs no election timeout',
  async ({ skewMs, log }) => {
    const { hub, nodes, handlers, pass } = cluster();
    const [first, ...others] = nodes as [MultiRaft, ...MultiRaft[]];
    for (const group of first.groups()) group.campaign();
    await pass(500);
    if (log !== 'equal') hub.cut(1, log === 'shorter' ? 3 : 2);
    for (const group of first.groups()) group.propose(Uint8Array.of(1)).catch(() => undefined);
    await pass(50);
    for (const { nodeId } of others) hub.cut(1, nodeId);
    void first.close();
    handlers.get(2)?.onUnreachable(1, true);
    await pass(skewMs);
    handlers.get(3)?.onUnreachable(1, true);
    await pass(400);
    expect(others.flatMap((node) => [...node.groups()].filter(({ isLeader }) => isLeader))).toHaveLength(
      GROUPS,
    );
  },
);

test('a read in flight when the leader exits is confirmed by the next leader', async () => {
  const { nodes, pass } = cluster();
  const [first, ...others] = nodes as [MultiRaft, ...MultiRaft[]];
  for (const group of first.groups()) group.campaign();
  await pass(500);
  const reads = others.flatMap((node) => [...node.groups()].map((group) => group.readIndex()));
  void first.close();
  await pass(500);
  expect(await Promise.all(reads)).toHaveLength(2 * GROUPS);
});

test('a read whose request is lost is retried', async () => {
  const { hub, nodes, pass } = cluster();
  const [first, second] = nodes as [MultiRaft, MultiRaft];
  for (const group of first.groups()) group.campaign();
  await pass(500);
  hub.cut(2, 1);
  const reads = Array.from(second.groups(), (group) => group.readIndex());
  await pass(100);
  hub.heal(2, 1);
  let resolved = 0;
  for (const read of reads) void read.then(() => resolved++);
  await pass(500);
  expect(resolved).toBe(GROUPS);
});

test('newly connected nodes do not start an election while another election is in progress', async () => {
  const { hub, nodes, handlers, pass } = cluster();
  const [first, ...others] = nodes as [MultiRaft, ...MultiRaft[]];
  const voted = others.flatMap((node) => [...node.groups()]);
  for (const group of first.groups()) group.campaign();
  for (const { nodeId } of others) handlers.get(nodeId)?.onReachable?.(first.nodeId);
  while (voted.some(({ term }) => term < 2)) await pass(STEP_MS);
  // Simulate a slow winner: the voters do not learn the result of the election.
  for (const { nodeId } of others) hub.cut(first.nodeId, nodeId);
  await pass(600);
  expect(new Set(voted.map(({ term }) => term))).toEqual(new Set([2]));
});

test('a learner that is cut off knows no leader until it hears from the leader again', async () => {
  const { hub, nodes, pass } = cluster(confStateOf([1, 2], [3]));
  const [first, , learner] = nodes as [MultiRaft, MultiRaft, MultiRaft];
  const leaders = (): number[] => [...new Set(Array.from(learner.groups(), ({ lead }) => lead))];
  for (const group of first.groups()) group.campaign();
  await pass(3_000);
  expect(leaders()).toEqual([1]);
  hub.cut(1, 3);
  await pass(2_500);
  expect(leaders()).toEqual([0]);
  hub.heal(1, 3);
  await pass(500);
  expect(leaders()).toEqual([1]);
});

test('a sole member rests, and wakes for heartbeats when it gets a peer', async () => {
  const { nodes, pass, rests } = cluster(confStateOf([1]));
  const [first] = nodes as [MultiRaft];
  for (const group of first.groups()) group.campaign();
  await pass(1_500);
  rests.length = 0;
  await pass(5_000);
  expect(rests).toHaveLength(5);
  expect(Math.min(...rests)).toBeGreaterThan(900);

  const group = first.group(1)!;
  const proposal = group.propose(Uint8Array.of(1));
  await pass(50);
  expect(await proposal).toMatchObject({ index: group.lastIndex });
  void group.changeMembers({ kind: 'v1', type: 'ConfChangeAddLearnerNode', nodeId: 2, context: NO_DATA });
  await pass(50);
  expect(rests.at(-1)).toBeLessThanOrEqual(250);
});
