import { chmodSync, mkdirSync, mkdtempSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { brokersIn, folderRefusal } from './data-folder.ts';

const root = mkdtempSync(join(tmpdir(), 'ringwatch-folder-'));

test('the folder is created with its parents, and left empty', () => {
  const folder = join(root, 'a', 'b', 'c');
  expect(folderRefusal(folder)).toBeUndefined();
  expect(folderRefusal(folder)).toBeUndefined();
  expect(readdirSync(folder)).toEqual([]);
});

test.each([
  ['.ringwatch', 'slack.url', 0o700],
  ['own', 'broker-2.log', 0o700],
  ['shared', 'index.html', 0o755],
])('the existing folder %s with the file %s keeps its data private', (name, file, mode) => {
  const folder = join(root, name);
  mkdirSync(join(folder, 'broker'), { recursive: true });
  writeFileSync(join(folder, file), '');
  for (const entry of ['.', 'broker', file]) chmodSync(join(folder, entry), 0o755);
  expect(folderRefusal(folder)).toBeUndefined();
  expect(statSync(folder).mode & 0o777).toBe(mode);
  expect(statSync(join(folder, 'broker')).mode & 0o777).toBe(0o700);
});

test('brokers with data in the folder are counted', () => {
  const folder = join(root, 'brokers');
  expect(brokersIn(folder, 5)).toBe(0);
  for (const name of ['broker', 'broker-2', 'broker-3', 'agent'])
    mkdirSync(join(folder, name), { recursive: true });
  expect(brokersIn(folder, 5)).toBe(3);
});

test('the error names the cause if the path is not usable as a folder', () => {
  const file = join(root, 'file');
  writeFileSync(file, '');
  mkdirSync(join(root, 'folder'));
  expect(folderRefusal(file)).toBe('it is a file');
  expect(folderRefusal(join(file, 'below'))).toBe('a part of the path is a file');
  expect(folderRefusal(join(file, 'far', 'below'))).toBe('a part of the path is a file');
});

test.each(['/proc/nope', '/proc/nope/below', '/proc/self/fd/nope', '/proc', '/sys/nope'])(
  'a folder on a pseudo file system is rejected immediately: %s',
  (folder) => {
    expect(folderRefusal(folder)).toMatch(
      /^(it cannot be made there|permission denied|operation not permitted|it is on a)/,
    );
  },
);
