import { mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { globFiles } from './glob-files.ts';

test('links are followed, and folders, hidden files, loops and excluded paths are left out', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-glob [1]-'));
  for (const file of [
    '..data/a.yml',
    '.other/b.yml',
    'c.yml/d.yml',
    'node_modules/e.yml',
    'f/node_modules/g.yml',
  ]) {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), '');
  }
  const links = { 'a.yml': '..data/a.yml', linked: '.other', loop: '.', 'dangling.yml': 'absent' };
  for (const [name, target] of Object.entries(links)) symlinkSync(target, join(folder, name));
  const files = await globFiles('**/*', folder, 'node_modules');
  expect(files).toEqual(['a.yml', 'c.yml/d.yml', 'linked/b.yml']);
});
