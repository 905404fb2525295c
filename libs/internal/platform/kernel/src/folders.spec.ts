import { chmodSync, mkdirSync, mkdtempSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { makePrivateFolder } from './folders.ts';

/** Creates a folder that all users can read. A name with a dot is a file. */
function createOpenFolder(...names: readonly string[]): string {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-private-'));
  chmodSync(folder, 0o755);
  for (const name of names) {
    const path = join(folder, name);
    if (name.includes('.')) writeFileSync(path, '');
    else mkdirSync(path);
    chmodSync(path, name.includes('.') ? 0o644 : 0o755);
  }
  return folder;
}

function readMode(...parts: readonly string[]): number {
  return statSync(join(...parts)).mode & 0o7777;
}

test('a new folder is private', () => {
  const folder = join(createOpenFolder(), 'a', 'b');
  makePrivateFolder(folder);
  expect(readMode(folder)).toBe(0o700);
});

test("an existing folder with only the caller's entries becomes private, also on a new disk", () => {
  const folder = createOpenFolder('store', 'broker.log', 'lost+found');
  makePrivateFolder(folder, ['store', 'broker.log', 'raft']);
  expect(readMode(folder)).toBe(0o700);
  expect(readMode(folder, 'lost+found')).toBe(0o755);
});

test("only the caller's entries become private in a folder with other content", () => {
  const folder = createOpenFolder('store', 'broker.log', 'www', 'index.html');
  makePrivateFolder(folder, ['store', 'broker.log']);
  const modes = ['.', 'www', 'index.html', 'store', 'broker.log'].map((name) => readMode(folder, name));
  expect(modes).toEqual([0o755, 0o755, 0o644, 0o700, 0o600]);
});

test('a private file of the user does not keep the folder open', () => {
  const folder = createOpenFolder('slack.url');
  chmodSync(join(folder, 'slack.url'), 0o600);
  makePrivateFolder(folder);
  expect(readMode(folder)).toBe(0o700);
});

test('a folder for all users stays open, even if it is empty', () => {
  const folder = createOpenFolder();
  chmodSync(folder, 0o1777);
  makePrivateFolder(folder);
  expect(readMode(folder)).toBe(0o1777);
});

test("another user's folder is left unchanged", () => {
  const folder = createOpenFolder();
  chmodSync(folder, 0o775);
  const geteuid = vi.spyOn(process, 'geteuid').mockReturnValue(statSync(folder).uid + 1);
  onTestFinished(() => geteuid.mockRestore());
  makePrivateFolder(folder);
  expect(readMode(folder)).toBe(0o775);
});

test('a link is followed to a folder, but not to a file', () => {
  const other = createOpenFolder('raft', 'targets.yml');
  const folder = createOpenFolder();
  for (const name of ['raft', 'targets.yml']) symlinkSync(join(other, name), join(folder, name));
  makePrivateFolder(folder, ['raft', 'targets.yml']);
  expect(readMode(other, 'raft')).toBe(0o700);
  expect(readMode(other, 'targets.yml')).toBe(0o644);
});
