import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Fault, silentLogger } from '@ringwatch/kernel';
import { FakeClock, MemoryLogger, SeededRandom } from '@ringwatch/kernel/fake';
import { confStateOf, NO_DATA } from '@ringwatch/raft';
import { expect, test } from 'vitest';
import type { RaftGroup } from './group/raft-group.ts';
import { SnapshotFiles } from './group/snapshot-files.ts';
import { snapshotOf } from './group/snapshot-source.ts';
import { MultiRaft } from './multi-raft.ts';
import { MemoryHub } from './peers/memory-transport.ts';
import type { LogDisk } from './wal/log-disk.ts';
import { nodeLogDisk } from './wal/node-log-disk.ts';
import { Wal } from './wal/wal.ts';

const IDS = [1, 2, 3];

/** Returns a disk on which files cannot grow while `isFull` returns true. */
function diskThat(isFull: () => boolean): LogDisk {
  const open: LogDisk['open'] = (path, create) => {
    const file = nodeLogDisk.open(path, create);
    const write = file.write.bind(file);
    file.write = (source, position) => {
      if (isFull() && position + source.length > file.sizeBytes())
        throw new Fault('resource_exhausted', 'no space left', { reason: 'disk_full' });
      write(source, position);
    };
    return file;
  };
  return { ...nodeLogDisk, open };
}

/** Starts three nodes. The nodes in `full` have full disks. Time advances only in `pass`. */
function cluster() {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-hand-over-'));
  const waiting: (() => void)[] = [];
  const later = (callback: () => void): void => void waiting.push(callback);
  const [hub, clock, full] = [new MemoryHub(later), new FakeClock(), new Set<number>()];
  const loggers = new Map(IDS.map((id) => [id, new MemoryLogger()]));
  const groups = IDS.map((nodeId): RaftGroup => {
    const shared = { clock, random: new SeededRandom(nodeId), onBroken: () => undefined };
    const disk = diskThat(() => full.has(nodeId));
    const sizes = { segmentBytes: 64 * 1024, limitBytes: 1024 * 1024 };
    const transport = hub.join(nodeId);
    const raft = new MultiRaft({
      ...shared,
      nodeId,
      wal: Wal.open({ ...shared, ...sizes, disk, folder: join(folder, `${nodeId}`, 'wal') }),
      snapshots: new SnapshotFiles(disk, join(folder, `${nodeId}`, 'snapshots')),
      transport,
      defer: later,
      logger: loggers.get(nodeId) ?? silentLogger,
    });
    transport.setPeers(new Map(IDS.filter((id) => id !== nodeId).map((id) => [id, 'hub'])));
    const machine = {
      apply: (_: unknown, done: () => void) => done(),
      snapshot: (done: (source: ReturnType<typeof snapshotOf>) => void) => done(snapshotOf(NO_DATA)),
      restore: (_: number, source: { close(): void }, done: () => void) => {
        source.close();
        done();
      },
    };
    return raft.open({ id: 1, machine, members: confStateOf(IDS) });
  });
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 10) {
      await clock.advance(10);
      for (let i = waiting.length; i > 0; i--) waiting.shift()?.();
    }
  };
  const leader = (): RaftGroup | undefined => groups.find(({ isLeader }) => isLeader);
  return { groups, full, loggers, pass, leader };
}

test('a leader with a full disk transfers leadership, logs it once, and catches up later', async () => {
  const { groups, full, loggers, pass, leader } = cluster();
  groups[0]?.campaign();
  await pass(200);
  const first = leader() as RaftGroup;
  const nodeId = groups.indexOf(first) + 1;
  full.add(nodeId);
  let accepted = 0;
  for (let i = 0; i < 200; i++) {
    leader()
      ?.propose(Buffer.alloc(8 * 1024))
      .then(
        () => accepted++,
        () => undefined,
      );
    await pass(50);
  }
  expect(leader()).not.toBe(first);
  expect(accepted).toBeGreaterThan(150);
  const lines = (loggers.get(nodeId) as MemoryLogger).lines.map(({ message }) => message);
  expect(lines.filter((line) => line.startsWith('the disk is full'))).toHaveLength(1);
  expect(lines.length).toBeLessThan(10);
  full.clear();
  await pass(20_000);
  const { committed } = leader() as RaftGroup;
  expect(groups.map(({ applied }) => applied)).toEqual([committed, committed, committed]);
});

test('a removed leader makes its successor campaign, without waiting for an election timeout', async () => {
  const { groups, pass, leader } = cluster();
  groups[0]?.campaign();
  await pass(200);
  const first = leader() as RaftGroup;
  const nodeId = groups.indexOf(first) + 1;
  void first.changeMembers({ kind: 'v1', type: 'ConfChangeRemoveNode', nodeId, context: NO_DATA });
  await pass(300);
  expect(groups.filter(({ isLeader }) => isLeader)).toHaveLength(1);
  expect(leader()).not.toBe(first);
});
