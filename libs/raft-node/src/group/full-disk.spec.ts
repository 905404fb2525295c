import { mkdtempSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Fault } from '@ringwatch/kernel';
import { FakeClock, MemoryLogger, SeededRandom } from '@ringwatch/kernel/fake';
import { confStateOf, newMessage } from '@ringwatch/raft';
import { beforeEach, expect, test } from 'vitest';
import { MultiRaft } from '../multi-raft.ts';
import { MemoryHub } from '../peers/memory-transport.ts';
import type { SnapshotSource } from '../peers/peer-transport.ts';
import type { LogDisk } from '../wal/log-disk.ts';
import { nodeLogDisk } from '../wal/node-log-disk.ts';
import { Wal } from '../wal/wal.ts';
import type { RaftGroup } from './raft-group.ts';
import { SnapshotFiles } from './snapshot-files.ts';
import { snapshotOf } from './snapshot-source.ts';

const KIB = 1024;
const SMALL = { segmentBytes: 4 * KIB, limitBytes: 8 * KIB };
const ROOMY = { segmentBytes: 64 * KIB, limitBytes: 1024 * KIB };
const members = confStateOf([1]);
let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ringwatch-full-'));
});

/** Starts a single-node cluster. Deferred callbacks run only when the test calls `run`. */
function node(sizes: typeof SMALL, snapshotDisk: LogDisk = nodeLogDisk, disk: LogDisk = nodeLogDisk) {
  const waiting: (() => void)[] = [];
  const later = (callback: () => void): void => void waiting.push(callback);
  const clock = new FakeClock();
  const logger = new MemoryLogger();
  const shared = { clock, random: new SeededRandom(1), onBroken: () => undefined };
  const raft = new MultiRaft({
    ...shared,
    nodeId: 1,
    wal: Wal.open({ ...shared, ...sizes, disk, folder: join(folder, 'wal') }),
    snapshots: new SnapshotFiles(snapshotDisk, join(folder, 'snapshots')),
    transport: new MemoryHub(later).join(1),
    defer: later,
    logger,
  });
  const run = async (turns = 30): Promise<void> => {
    for (let i = 0; i < turns; i++) {
      await new Promise(setImmediate);
      for (const next of waiting.splice(0)) next();
    }
  };
  const lead = async (
    source: () => SnapshotSource = () => snapshotOf(Buffer.from('state')),
  ): Promise<RaftGroup> => {
    const snapshot = (done: (of: SnapshotSource) => void): void => done(source());
    const restore = (_index: number, from: SnapshotSource, done: () => void): void => {
      from.close();
      done();
    };
    const group = raft.open({ id: 1, members, machine: { apply: (_, done) => done(), snapshot, restore } });
    group.campaign();
    await run();
    expect(group.isLeader).toBe(true);
    return group;
  };
  const propose = async (group: RaftGroup, bytes: number): Promise<string> => {
    const outcome = group.propose(Buffer.alloc(bytes)).then(
      () => 'accepted',
      ({ reason }: Fault) => reason,
    );
    await run();
    return outcome;
  };
  return { raft, clock, logger, run, lead, propose };
}

test('a group that is re-elected while the log is full rejects proposals and keeps running', async () => {
  const before = node(SMALL);
  const filling = await before.lead();
  let outcome = 'accepted';
  for (let i = 0; i < 100 && outcome === 'accepted'; i++) outcome = await before.propose(filling, 500);
  expect(outcome).toBe('log_full');
  // As a follower it accepts entries up to 75 % beyond the limit, and no more.
  const { lastIndex: full, term } = filling;
  for (let i = 0; i < 30; i++) {
    const index = filling.lastIndex;
    const entries = [
      { index: index + 1, term: term + 1, type: 'EntryNormal', data: Buffer.alloc(500) },
    ] as const;
    const logTerm = filling.entryTerm(index) as number;
    filling.step({ ...newMessage('MsgApp', 2, 1, term + 1), index, logTerm, entries });
    await before.run();
  }
  expect(filling.lastIndex).toBeGreaterThan(full);
  expect((filling.lastIndex - full) * 500).toBeLessThanOrEqual(0.75 * SMALL.limitBytes);
  await before.raft.close();

  const { raft, lead, propose } = node(SMALL);
  const group = await lead();
  expect(group.failed).toBeUndefined();
  expect(await propose(group, 500)).toBe('log_full');
  expect(group.failed).toBeUndefined();
  await raft.close();
});

test('a queued proposal is rejected if other groups fill the log before its turn', async () => {
  const MIB = 1024 * KIB;
  const { raft, run, lead } = node({ segmentBytes: 64 * MIB, limitBytes: 1024 * MIB });
  const machine = {
    apply: (_: unknown, done: () => void) => done(),
    snapshot: () => undefined,
    restore: () => undefined,
  };
  const groups = [await lead(), ...[2, 3].map((id) => raft.open({ id, members, machine }))];
  for (const group of groups.slice(1)) group.campaign();
  await run();
  // The first two groups together exceed the limit on staged bytes.
  const outcomes: string[] = [];
  for (const [at, group] of groups.entries())
    for (let mib = 0; mib < (at < 2 ? 35 : 1); mib++)
      group.propose(Buffer.alloc(MIB)).then(
        () => (outcomes[at] = 'accepted'),
        ({ reason }: Fault) => (outcomes[at] = reason ?? 'refused'),
      );
  while (outcomes.filter(Boolean).length < 3) await run();
  expect(outcomes).toEqual(['accepted', 'accepted', 'log_full']);
  await raft.close();
});

test('an entry that is too large to send or for a small log is rejected immediately', async () => {
  const { raft, lead, propose } = node(SMALL);
  const group = await lead();
  expect(await propose(group, KIB)).toBe('accepted');
  expect(await propose(group, KIB + 1)).toBe('entry_too_large');
  await raft.close();
});

test('by default a full log discards the entries retained for followers and continues', async () => {
  const { raft, clock, run, lead, propose } = node({ segmentBytes: 64 * KIB, limitBytes: 512 * KIB });
  const group = await lead();
  let taken = 0;
  for (let i = 0; i < 60; i++) {
    let outcome = await propose(group, 32 * KIB);
    for (let tick = 0; tick < 20 && outcome === 'log_full'; tick++) {
      await clock.advance(50);
      await run(5);
      outcome = await propose(group, 32 * KIB);
    }
    if (outcome === 'accepted') taken++;
  }
  expect(taken).toBe(60);
  await raft.close();
});

test('a full disk is logged once, and so is its recovery', async () => {
  let isFull = false;
  const open: LogDisk['open'] = (path, create) => {
    const file = nodeLogDisk.open(path, create);
    const write = file.write.bind(file);
    file.write = (source, position) => {
      if (isFull && position + source.length > file.sizeBytes())
        throw new Fault('resource_exhausted', 'no space left', { reason: 'disk_full' });
      write(source, position);
    };
    return file;
  };
  const { raft, clock, logger, run, lead, propose } = node(ROOMY, nodeLogDisk, { ...nodeLogDisk, open });
  const group = await lead();
  isFull = true;
  const outcomes = new Set<string>();
  for (let i = 0; i < 40; i++) {
    outcomes.add(await propose(group, 8 * KIB));
    await clock.advance(100);
    await run(5);
  }
  expect(outcomes).toContain('log_full');
  const diskLogLines = (): string[] =>
    logger.lines.map(({ message }) => message).filter((line) => line.includes('disk'));
  expect(diskLogLines()).toEqual(['the disk is full: transferring leadership of all groups']);
  isFull = false;
  for (let i = 0; i < 120; i++) {
    await clock.advance(100);
    await run(5);
  }
  expect(diskLogLines()[1]).toBe('the disk has free space again');
  expect(await propose(group, 8 * KIB)).toBe('accepted');
  expect(diskLogLines()).toHaveLength(2);
  await raft.close();
});

test('a proposal that hits a full disk is acknowledged only once it is durable', async () => {
  let isFull = false;
  const open: LogDisk['open'] = (path, create) => {
    const file = nodeLogDisk.open(path, create);
    const write = file.write.bind(file);
    file.write = (source, position) => {
      // Simulates a copy-on-write file system, where even an overwrite needs free space.
      if (isFull) throw new Fault('resource_exhausted', 'no space left', { reason: 'disk_full' });
      write(source, position);
    };
    return file;
  };
  const { raft, clock, run, lead } = node(ROOMY, nodeLogDisk, { ...nodeLogDisk, open });
  const group = await lead();
  isFull = true;
  let outcome = 'waits';
  group.propose(Buffer.alloc(KIB)).then(
    () => (outcome = 'accepted'),
    () => (outcome = 'refused'),
  );
  await run();
  expect(outcome).toBe('waits');
  isFull = false;
  await clock.advance(100);
  await run();
  expect(outcome).toBe('accepted');
  await raft.close();
});

test('a snapshot is abandoned if the disk is full, and a later snapshot succeeds', async () => {
  let isFull = true;
  const open: LogDisk['open'] = (path, create) => {
    if (isFull && create) throw new Fault('resource_exhausted', 'no space left', { reason: 'disk_full' });
    return nodeLogDisk.open(path, create);
  };
  const { raft, run, lead, propose } = node(ROOMY, { ...nodeLogDisk, open });
  const group = await lead();
  expect(await propose(group, 1)).toBe('accepted');
  group.takeSnapshot();
  await run();
  expect([group.failed, group.stats().snapshotsTaken, await propose(group, 1)]).toEqual([
    undefined,
    0,
    'accepted',
  ]);
  isFull = false;
  group.takeSnapshot();
  await run();
  expect(group.stats().snapshotsTaken).toBe(1);
  await raft.close();
});

test('a snapshot leaves no file if its last write hits a full disk', () => {
  let isFull = false;
  const open: LogDisk['open'] = (path, create) => {
    const file = nodeLogDisk.open(path, create);
    const write = file.write.bind(file);
    file.write = (source, position) => {
      if (isFull) throw new Fault('resource_exhausted', 'no space left', { reason: 'disk_full' });
      write(source, position);
    };
    return file;
  };
  const files = new SnapshotFiles({ ...nodeLogDisk, open }, join(folder, 'snapshots'));
  const sink = files.create({ group: 1, index: 5, term: 1 });
  sink.write(Buffer.from('state'));
  isFull = true;
  let outcome: boolean | undefined;
  sink.finish((taken) => (outcome = taken));
  expect([outcome, readdirSync(join(folder, 'snapshots'))]).toEqual([false, []]);
  expect(() => files.create({ group: 1, index: 6, term: 1 })).toThrow('no space left');
  expect(readdirSync(join(folder, 'snapshots'))).toEqual([]);
});

test('a group that stops while it takes a snapshot leaves no file behind', async () => {
  const { raft, run, lead } = node(ROOMY);
  let closed = 0;
  const endless = {
    next: () => Buffer.alloc(KIB),
    close: () => {
      closed++;
    },
  };
  const group = await lead(() => endless);
  group.takeSnapshot();
  await run();
  raft.stop(1);
  await run();
  expect([closed, readdirSync(join(folder, 'snapshots'))]).toEqual([1, []]);
  await raft.close();
});

test.each([
  [{ id: 0 }, 'invalid group id'],
  [{ id: 1.5 }, 'invalid group id'],
  [{ id: 1, members: { voters: [1] } }, 'invalid members option'],
])('the group options %j are rejected', async (options, message) => {
  const { raft } = node(ROOMY);
  const machine = { apply: () => undefined, snapshot: () => undefined, restore: () => undefined };
  expect(() => raft.open({ machine, ...options } as never)).toThrow(message);
  await raft.close();
});
