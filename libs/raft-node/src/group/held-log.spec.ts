/** Tests the option `holds`: the log is retained from the held index, regardless of snapshots. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { confStateOf, type Entry } from '@ringwatch/raft';
import { expect, test, vi } from 'vitest';
import { MultiRaft } from '../multi-raft.ts';
import { MemoryHub } from '../peers/memory-transport.ts';
import { nodeLogDisk } from '../wal/node-log-disk.ts';
import { Wal } from '../wal/wal.ts';
import type { GroupOptions } from './group-options.ts';
import type { RaftGroup } from './raft-group.ts';
import { SnapshotFiles } from './snapshot-files.ts';
import { readSnapshot, snapshotOf } from './snapshot-source.ts';
import type { StateMachine } from './state-machine.ts';

const LIMIT = { segmentBytes: 16 * 1024, limitBytes: 64 * 1024 };

/** A state machine that records its entries and the index that it was restored from. */
class Memory implements StateMachine {
  words: string[] = [];
  restoredAt = 0;
  apply(entries: readonly Entry[], done: () => void): void {
    for (const { data } of entries) this.words.push(Buffer.from(data).toString());
    done();
  }
  snapshot(done: Parameters<StateMachine['snapshot']>[0]): void {
    done(snapshotOf(Buffer.from(this.words.join())));
  }
  restore(index: number, source: Parameters<StateMachine['restore']>[1], done: () => void): void {
    this.restoredAt = index;
    this.words = readSnapshot(source).toString().split(',');
    done();
  }
}

/** Starts a leader with its data in `folder`, and its followers in subfolders. */
async function open(folder: string, options: Pick<GroupOptions, 'snapshotEveryBytes'> = {}, nodes = [1]) {
  const waiting: (() => void)[] = [];
  const defer = (run: () => void): void => void waiting.push(run);
  const shared = { clock: new FakeClock(), random: new SeededRandom(1), onBroken: () => undefined };
  const hub = new MemoryHub(defer);
  const start = (nodeId: number) => {
    const own = nodeId === 1 ? folder : mkdtempSync(join(folder, 'follower-'));
    const transport = hub.join(nodeId);
    const raft = new MultiRaft({
      ...shared,
      nodeId,
      wal: Wal.open({ ...shared, ...LIMIT, disk: nodeLogDisk, folder: join(own, 'wal') }),
      snapshots: new SnapshotFiles(nodeLogDisk, join(own, 'snapshots')),
      transport,
      defer,
    });
    transport.setPeers(new Map(nodes.filter((id) => id !== nodeId).map((id) => [id, 'hub'])));
    const machine = new Memory();
    const group = raft.open({ id: 1, machine, members: confStateOf(nodes), holds: true, ...options });
    return { raft, machine, group };
  };
  const { raft, machine, group } = start(1);
  const followers = nodes.slice(1).map(start);
  /** Runs deferred work until the nodes are idle, including I/O on the real disk. */
  const run = async (): Promise<void> => {
    for (let idle = 0; idle < 5; idle++) {
      for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
        next();
        idle = 0;
      }
      await new Promise((resolve) => setTimeout(resolve, 2));
    }
  };
  group.campaign();
  await vi.waitUntil(() => run().then(() => group.isLeader), { timeout: 10_000, interval: 1 });
  const propose = async (word: string, relieves = false): Promise<number> => {
    const position = group.propose(Buffer.from(word), relieves);
    let isSettled = false;
    const settle = (): boolean => (isSettled = true);
    position.then(settle, settle);
    await run();
    await vi.waitUntil(() => isSettled || run().then(() => false), { timeout: 10_000, interval: 1 });
    return (await position).index;
  };
  return { raft, group, machine, followers, run, propose };
}

function firstWords(group: RaftGroup, from: number): string[] {
  return group.read(from, 1_000_000).map(({ data }) => Buffer.from(data).toString());
}

test('a snapshot older than the held index takes effect, and a restart applies the rest', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-held-'));
  const first = await open(folder);
  const a = await first.propose('a');
  const b = await first.propose('b');
  first.group.takeSnapshot();
  await first.run();
  const c = await first.propose('c');
  first.group.hold(b);
  await first.run();
  expect(firstWords(first.group, a)).toEqual(['a', 'b', 'c']);
  first.group.hold(c);
  await first.run();
  expect(() => first.group.read(b, 1)).toThrow(expect.objectContaining({ code: 'out_of_range' }));
  expect(firstWords(first.group, c)).toEqual(['c']);
  await first.raft.close();
  const second = await open(folder);
  expect(second.machine).toMatchObject({ restoredAt: b, words: ['a', 'b', 'c'] });
  await second.raft.close();
});

test('replay takes intermediate snapshots, so the log is compacted even with frequent restarts', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-held-'));
  const options = { snapshotEveryBytes: 2_000 };
  const first = await open(folder, options);
  const indices: number[] = [];
  for (let i = 0; i < 12; i++) indices.push(await first.propose('x'.repeat(1_000)));
  await first.raft.close();
  const second = await open(folder, options);
  second.group.hold(indices[8] as number);
  await second.run();
  expect(() => second.group.read(indices[0] as number, 1)).toThrow(
    expect.objectContaining({ code: 'out_of_range' }),
  );
  expect(firstWords(second.group, indices[8] as number)).toHaveLength(4);
  await second.raft.close();
});

test('a full log rejects proposals instead of discarding held entries', async () => {
  const { raft, group, run, propose } = await open(mkdtempSync(join(tmpdir(), 'ringwatch-held-')));
  const word = 'x'.repeat(4_000);
  const first = await propose(word);
  let last = first;
  await expect(
    (async () => {
      for (let i = 0; i < 40; i++) last = await propose(word);
    })(),
  ).rejects.toMatchObject({ code: 'unavailable', reason: 'log_full' });
  expect(firstWords(group, first).length).toBeGreaterThan(5);
  group.takeSnapshot();
  await run();
  expect(firstWords(group, first)[0]).toBe(word);
  // An entry that frees log space is still accepted.
  expect(await propose('trim', true)).toBe(last + 1);
  // The rejection is immediate, without waiting for the group's turn.
  await expect(group.propose(Buffer.from('y'))).rejects.toMatchObject({ reason: 'log_full' });
  group.hold(last + 1);
  await run();
  await expect(propose('y')).resolves.toBeGreaterThan(last);
  await raft.close();
});

test('followers with full logs accept the entries that free log space', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-held-'));
  const { raft, followers, propose } = await open(folder, {}, [1, 2, 3]);
  const fill = async (): Promise<void> => {
    for (let i = 0; i < 40; i++) await propose('x'.repeat(4_000));
  };
  await expect(fill()).rejects.toMatchObject({ reason: 'log_full' });
  expect(followers.map(({ group }) => group.isLogFull)).toEqual([true, true]);
  await expect(propose('trim', true)).resolves.toBeGreaterThan(5);
  await Promise.all([raft, ...followers.map((follower) => follower.raft)].map((node) => node.close()));
}, 30_000);

test('large space-freeing entries leave the followers enough capacity for a small one', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-held-'));
  const { raft, followers, propose } = await open(folder, {}, [1, 2, 3]);
  const fill = async (): Promise<void> => {
    for (let i = 0; i < 40; i++) await propose('x'.repeat(4_200), true);
  };
  await expect(fill()).rejects.toMatchObject({ reason: 'log_full' });
  await expect(propose('trim', true)).resolves.toBeGreaterThan(LIMIT.limitBytes / 4_200);
  await Promise.all([raft, ...followers.map((follower) => follower.raft)].map((node) => node.close()));
}, 30_000);
