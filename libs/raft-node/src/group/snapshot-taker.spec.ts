import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { confStateOf } from '@ringwatch/raft';
import { expect, test } from 'vitest';
import { nodeLogDisk } from '../wal/node-log-disk.ts';
import type { SnapshotSource } from '../peers/peer-transport.ts';
import { Wal } from '../wal/wal.ts';
import { ApplyQueue } from './apply-queue.ts';
import { GroupSnapshots } from './group-snapshots.ts';
import { SnapshotFiles } from './snapshot-files.ts';
import { SnapshotTaker } from './snapshot-taker.ts';

const KIB = 1024;
const LIMIT = 256 * KIB;

/** Enough chunks that writing a snapshot takes three turns. */
const CHUNKS = 10;
const stateOf = (chunks: number): SnapshotSource => {
  let left = chunks;
  return { next: () => (left-- > 0 ? Buffer.from('s') : undefined), close: () => undefined };
};

/** Returns a log with `entries` entries of 1 KiB, and its SnapshotTaker. */
function setUp(
  entries: number,
  needed: number,
  retainFrom?: (index: number) => number,
  settings = { id: 1, snapshotEveryBytes: Infinity },
) {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-taker-'));
  const shared = { clock: new FakeClock(), random: new SeededRandom(1), onBroken: () => undefined };
  const sizes = { segmentBytes: 64 * KIB, limitBytes: LIMIT };
  const wal = Wal.open({ ...shared, ...sizes, disk: nodeLogDisk, folder: join(folder, 'wal') });
  const log = wal.group(1);
  for (let index = 1; index <= entries; index++) {
    log.append([{ term: 1, index, type: 'EntryNormal', data: Buffer.alloc(KIB) }]);
    wal.flush(() => undefined);
  }
  const files = new SnapshotFiles(nodeLogDisk, join(folder, 'snapshots'));
  const machine = {
    apply: () => undefined,
    snapshot: (done: (source: SnapshotSource) => void) => done(stateOf(CHUNKS)),
    restore: () => undefined,
  };
  const taker = new SnapshotTaker({
    log,
    snapshots: new GroupSnapshots(1, files, silentLogger, undefined),
    applies: new ApplyQueue(machine),
    settings: {
      ...settings,
      retainEntries: 10,
      holds: false,
      ...(retainFrom === undefined ? {} : { retainFrom }),
    },
    applied: () => ({ index: entries, term: 1 }),
    confState: () => confStateOf([1]),
    needed: () => needed,
    wake: () => undefined,
    afterDurable: (run) => run(),
  });
  return { wal, log, taker };
}

/** Snapshots the whole log and returns the first index after compaction. */
function firstAfterSnapshot(...args: Parameters<typeof setUp>): number {
  const { wal, log, taker } = setUp(...args);
  taker.want();
  for (let turn = 0; turn < 3; turn++) taker.turn();
  const { firstIndex } = log;
  wal.close();
  return firstIndex;
}

test.each([
  { title: 'the last entries', entries: 60, needed: Infinity, first: 51 },
  { title: 'the entries that a lagging follower needs', entries: 60, needed: 7, first: 7 },
  { title: 'only the last entries if no follower needs more', entries: 60, needed: 59, first: 51 },
  { title: 'only the last entries once it is half full', entries: 170, needed: 7, first: 161 },
])('after a snapshot a log keeps $title', ({ entries, needed, first }) => {
  expect(firstAfterSnapshot(entries, needed)).toBe(first);
});

test('the entries that the application retains are kept too', () => {
  expect(firstAfterSnapshot(60, Infinity, () => 20)).toBe(20);
  expect(firstAfterSnapshot(60, 7, () => 20)).toBe(7);
});

test('repeated snapshot requests during a snapshot do not cause a second snapshot', () => {
  const { wal, taker } = setUp(60, Infinity);
  expect(taker.canSend()).toBe(false);
  for (let turn = 0; turn < 6; turn++) {
    taker.turn();
    taker.canSend();
  }
  expect([taker.taken, taker.canSend()]).toEqual([1, true]);
  wal.close();
});

test('a snapshot is abandoned if a newer snapshot arrives from the leader meanwhile', () => {
  const { wal, log, taker } = setUp(60, Infinity);
  taker.want();
  taker.turn();
  log.applySnapshot({ index: 90, term: 2, confState: confStateOf([1]) });
  for (let turn = 0; turn < 3; turn++) taker.turn();
  expect([log.snapshotMeta?.index, taker.taken]).toEqual([90, 0]);
  wal.close();
});

test('groups that grow at the same rate take their snapshots at different times', () => {
  const everyBytes = 100;
  const takenAt = [1, 2, 3, 4].map((id) => {
    const { taker } = setUp(20, Infinity, undefined, { id, snapshotEveryBytes: everyBytes });
    const at: number[] = [];
    for (let bytes = 1; bytes <= 3 * everyBytes; bytes++) {
      const before = taker.taken;
      taker.applied(1);
      for (let turns = 0; turns < 5; turns++) taker.turn();
      if (taker.taken > before) at.push(bytes);
    }
    return at;
  });
  expect(takenAt).toEqual([
    [100, 200, 300],
    [39, 139, 239],
    [77, 177, 277],
    [15, 115, 215],
  ]);
});
