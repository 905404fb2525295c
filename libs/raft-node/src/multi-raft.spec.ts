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
import { nodeLogDisk } from './wal/node-log-disk.ts';
import { Wal } from './wal/wal.ts';

/** Returns a node with one group, which does nothing until `work` is called. */
function idleNode() {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-multi-raft-'));
  const turns: (() => void)[] = [];
  const shared = { clock: new FakeClock(), random: new SeededRandom(1), onBroken: () => undefined };
  const wal = { disk: nodeLogDisk, folder: join(folder, 'wal'), segmentBytes: 65_536, limitBytes: 1_048_576 };
  const raft = new MultiRaft({
    ...shared,
    nodeId: 1,
    wal: Wal.open({ ...shared, ...wal }),
    snapshots: new SnapshotFiles(nodeLogDisk, join(folder, 'snapshots')),
    transport: new MemoryHub((callback) => callback()).join(1),
    defer: (turn) => void turns.push(turn),
  });
  const failures: string[] = [];
  const open = (id: number, onApply?: () => void) =>
    raft.open({
      id,
      members: confStateOf([1]),
      onFailed: ({ message }) => void failures.push(message),
      machine: {
        apply: (_, done) => {
          onApply?.();
          done();
        },
        snapshot: (done) => done(snapshotOf(NO_DATA)),
        restore: (_, source, done) => {
          source.close();
          done();
        },
      },
    });
  open(1);
  const turn = async (): Promise<void> => {
    turns.shift()?.();
    await new Promise(setImmediate);
  };
  const work = async (): Promise<void> => {
    for (let i = 0; i < 20; i++) await turn();
  };
  return { raft, clock: shared.clock, open, turn, work, failures };
}

test('slow groups take separate turns, and none is starved', async () => {
  const { raft, clock, open, turn } = idleNode();
  let spentMs = 0;
  vi.spyOn(clock, 'monotonicMs').mockImplementation(() => spentMs);
  const applied: number[] = [];
  const groups = [2, 3, 4].map((id) =>
    open(id, () => {
      spentMs += 1_000;
      applied.push(id);
    }),
  );
  for (const group of groups) group.campaign();
  while (!groups.every(({ isLeader }) => isLeader)) await turn();
  const proposals = groups.map((group) => group.propose(Uint8Array.of(1)));
  const perTurn = new Set<number>();
  while (applied.length < groups.length) {
    const before = applied.length;
    await turn();
    perTurn.add(applied.length - before);
  }
  expect(Math.max(...perTurn)).toBe(1);
  expect(applied).toEqual([2, 3, 4]);
  await Promise.all(proposals);
  await raft.close();
});

test('a removal is rejected if Raft is closed during or before it', async () => {
  const { raft, work } = idleNode();
  await work();
  const outcome = raft.remove(1).catch((fault: unknown) => fault);
  await raft.close();
  expect(await outcome).toMatchObject({ code: 'unavailable', reason: 'closed' });
  await expect(raft.remove(1)).rejects.toMatchObject({ reason: 'closed' });
});

test('a removal resolves once it is durable', async () => {
  const { raft, work } = idleNode();
  await work();
  const removal = raft.remove(1);
  await work();
  await removal;
  expect([...raft.groups()]).toEqual([]);
  await raft.close();
});

test.each(['stop', 'remove', 'close'] as const)(
  'ending a group with %s does not call onFailed',
  async (end) => {
    const { raft, work, failures } = idleNode();
    await work();
    void raft[end](1);
    await work();
    expect([failures, [...raft.groups()]]).toEqual([[], []]);
    await raft.close();
  },
);
