import { mkdtempSync, readdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { makeFolder } from './system.ts';

const root = mkdtempSync(join(tmpdir(), 'ringwatch-make-folder-'));

test('makeFolder creates missing parents and is idempotent', () => {
  const path = join(root, 'a', 'b', 'c');
  makeFolder(path);
  makeFolder(path);
  expect(readdirSync(path)).toEqual([]);
});

test('makeFolder throws if a file is in the way', () => {
  writeFileSync(join(root, 'file'), '');
  expect(() => makeFolder(join(root, 'file'))).toThrow('EEXIST');
  expect(() => makeFolder(join(root, 'file', 'below'))).toThrow('ENOTDIR');
});

test.each(['/proc/nope', '/proc/nope/below', ''])(
  'makeFolder throws instead of looping where no folder can be created: %j',
  (path) => {
    expect(() => makeFolder(path)).toThrow(/^E/);
  },
);
