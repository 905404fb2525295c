import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { confStateOf, NO_DATA } from '@ringwatch/raft';
import { expect, test } from 'vitest';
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
  raft.open({
    id: 1,
    members: confStateOf([1]),
    onFailed: ({ message }) => void failures.push(message),
    machine: {
      apply: (_, done) => done(),
      snapshot: (done) => done(snapshotOf(NO_DATA)),
      restore: (_, source, done) => {
        source.close();
        done();
      },
    },
  });
  const work = async (): Promise<void> => {
    for (let i = 0; i < 20; i++) {
      turns.shift()?.();
      await new Promise(setImmediate);
    }
  };
  return { raft, work, failures };
}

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
