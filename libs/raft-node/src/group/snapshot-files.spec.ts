import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Fault } from '@ringwatch/kernel';
import { beforeEach, expect, test } from 'vitest';
import type { LogDisk } from '../wal/log-disk.ts';
import { nodeLogDisk } from '../wal/node-log-disk.ts';
import { CHUNK_BYTES_MAX, SnapshotFiles } from './snapshot-files.ts';
import { readSnapshot } from './snapshot-source.ts';

const NAME = { group: 3, index: 42, term: 7 };
const state = Buffer.from(Array.from({ length: CHUNK_BYTES_MAX + 100 }, (_, i) => i % 251));
let folder: string;
let files: SnapshotFiles;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ringwatch-snapshot-'));
  files = new SnapshotFiles(nodeLogDisk, folder);
});

function save(name = NAME): void {
  const sink = files.create(name);
  sink.write(state);
  let stored = false;
  sink.finish((done) => (stored = done));
  expect(stored).toBe(true);
}

test('a snapshot is read back as it was written, whatever its size', () => {
  save();
  expect(files.has(NAME)).toBe(true);
  expect(readSnapshot(files.open(NAME)).equals(state)).toBe(true);
});

test('an unfinished snapshot is invisible, and a restart removes it', () => {
  files.create(NAME).write(state);
  expect(files.has(NAME)).toBe(false);
  expect(readdirSync(folder)).toHaveLength(1);
  files = new SnapshotFiles(nodeLogDisk, folder);
  expect(readdirSync(folder)).toHaveLength(0);
});

test.each([5, 40, 60, CHUNK_BYTES_MAX + 60])('a changed byte at offset %i is detected', (position) => {
  save();
  const path = join(folder, readdirSync(folder)[0] as string);
  const bytes = readFileSync(path);
  bytes.writeUInt8(bytes.readUInt8(position) ^ 1, position);
  writeFileSync(path, bytes);
  expect(() => readSnapshot(files.open(NAME))).toThrow(/\[data_loss\]/);
});

test('a truncated snapshot is detected', () => {
  save();
  const path = join(folder, readdirSync(folder)[0] as string);
  writeFileSync(path, readFileSync(path).subarray(0, -8));
  expect(() => readSnapshot(files.open(NAME))).toThrow(/\[data_loss\]/);
});

test('opening a missing snapshot throws data_loss with its name', () => {
  expect(() => files.open(NAME)).toThrow(/\[data_loss\] snapshot 3-42-7\.snapshot/);
});

test('a large snapshot is synced incrementally, not only at the end', () => {
  const mebibyte = Buffer.alloc(1024 * 1024, 3);
  let [unsyncedBytes, unsyncedBytesMax] = [0, 0];
  const open: LogDisk['open'] = (path, create) => {
    const file = nodeLogDisk.open(path, create);
    const [write, sync] = [file.write.bind(file), file.sync.bind(file)];
    file.write = (source, position) => {
      unsyncedBytes += source.length;
      unsyncedBytesMax = Math.max(unsyncedBytesMax, unsyncedBytes);
      write(source, position);
    };
    file.sync = (done) => {
      unsyncedBytes = 0;
      sync(done);
    };
    return file;
  };
  const sink = new SnapshotFiles({ ...nodeLogDisk, open }, folder).create(NAME);
  for (let i = 0; i < 20; i++) sink.write(mebibyte);
  let stored = false;
  sink.finish((succeeded) => (stored = succeeded));
  expect([stored, unsyncedBytes]).toEqual([true, 0]);
  expect(unsyncedBytesMax).toBeLessThan(5 * 1024 * 1024);
});

test('a snapshot fails if an intermediate sync failed, even though the last sync succeeds', () => {
  let syncs = 0;
  const open: LogDisk['open'] = (path, create) => {
    const file = nodeLogDisk.open(path, create);
    file.sync = (done) => done(syncs++ === 0 ? new Fault('unavailable', 'EIO') : undefined);
    return file;
  };
  const sink = new SnapshotFiles({ ...nodeLogDisk, open }, folder).create(NAME);
  sink.write(Buffer.alloc(5 * 1024 * 1024));
  let stored = true;
  sink.finish((succeeded) => (stored = succeeded));
  expect([syncs, stored, readdirSync(folder).filter((name) => !name.endsWith('.part'))]).toEqual([
    2,
    false,
    [],
  ]);
});

test('only the obsolete snapshots of the group are removed', () => {
  save();
  save({ ...NAME, index: 41 });
  save({ ...NAME, group: 4, index: 1 });
  files.remove(3, ({ index }) => index < 42);
  expect(readdirSync(folder).toSorted()).toEqual(['3-42-7.snapshot', '4-1-7.snapshot']);
});
