import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { tempFile } from '../prometheus/side-by-side.suite.ts';
import { expandPattern, matchesPattern } from './file-pattern.ts';

test('** matches any depth without following a cycle, and a name with brackets matches itself', async () => {
  const top = tempFile('a.yml', '');
  const folder = dirname(top);
  const deep = join(folder, 'conf [old]', 'b', 'c.yml');
  mkdirSync(dirname(deep), { recursive: true });
  writeFileSync(deep, '');
  symlinkSync(folder, join(dirname(deep), 'loop'));
  expect(await expandPattern(`${folder}/**/*.yml`)).toEqual([top, deep]);
  expect(await expandPattern(deep)).toEqual([deep]);
});

test.each([
  ['/r/*.yml', '/r/a.yml', true],
  ['/r/*.yml', '/r/b/a.yml', false],
  ['/r/*.yml', '/s/a.yml', false],
  ['/r/**/*.yml', '/r/a.yml', true],
  ['/r/**/*.yml', '/r/b/c/a.yml', true],
  ['/r/**', '/s/a.yml', false],
])('%s matches the missing file %s: %s', (pattern, path, matches) => {
  expect(matchesPattern(pattern, path)).toBe(matches);
});
