import { mkdtempSync, readdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { prepareDataFolder } from './data-folder.ts';

const root = mkdtempSync(join(tmpdir(), 'ringwatch-folder-'));
const unusable = (why: RegExp) =>
  expect.objectContaining({
    code: 'failed_precondition',
    reason: 'data_folder_unusable',
    message: expect.stringMatching(why),
  });

test('a folder is created with its parents, and left empty', () => {
  const folder = join(root, 'a', 'b', 'c');
  prepareDataFolder(folder);
  prepareDataFolder(folder);
  expect(readdirSync(folder)).toEqual([]);
});

test('the error names the obstacle', () => {
  const file = join(root, 'file');
  writeFileSync(file, '');
  expect(() => prepareDataFolder(file)).toThrow(unusable(/it is a file$/));
  expect(() => prepareDataFolder(join(file, 'far', 'below'))).toThrow(
    unusable(/a part of the path is a file$/),
  );
});

test.each(['/proc/nope', '/proc/nope/below', '/proc'])(
  'where the kernel makes no files it fails at once: %s',
  (folder) => {
    expect(() => prepareDataFolder(folder)).toThrow(unusable(/cannot be used/));
  },
);
