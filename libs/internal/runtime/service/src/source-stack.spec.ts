import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { gzipSync } from 'node:zlib';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { SourceStacks } from './source-stack.ts';

/** A bundle whose line N is line N + 4 of a source, with a map beside it. */
function bundle(): string {
  const path = join(mkdtempSync(join(tmpdir(), 'ringwatch-bundle-')), 'main.js');
  writeFileSync(path, '');
  const map = {
    version: 3,
    sources: ['../../../libs/internal/platform/kernel/src/fault.ts'],
    names: [],
    mappings: 'AAIA;AACA',
  };
  writeFileSync(`${path}.map.gz`, gzipSync(JSON.stringify(map)));
  return path;
}

test('bundle positions are mapped to source positions', () => {
  const url = pathToFileURL(bundle()).href;
  const stack = `Error: x (1:2)\n    at async f (${url}:2:1)\n    at ${url}:1:7\n    at node:fs:1:2`;
  expect(new SourceStacks(new FakeClock()).read(stack)).toBe(
    'Error: x (1:2)\n    at async f (libs/internal/platform/kernel/src/fault.ts:6:1)\n' +
      '    at libs/internal/platform/kernel/src/fault.ts:5:1\n    at node:fs:1:2',
  );
});

test('a file without a map, or with a broken one, keeps its positions', () => {
  const path = bundle();
  const stacks = new SourceStacks(new FakeClock());
  writeFileSync(`${path}.map.gz`, 'nonsense');
  const stack = `Error\n at ${pathToFileURL(path).href}:1:1\n at file:///nowhere/main.js:1:1`;
  expect(stacks.read(stack)).toBe(stack);
});

test('source maps are read at most every ten seconds, and cached positions need none', async () => {
  const clock = new FakeClock();
  const stacks = new SourceStacks(clock);
  const [first, second] = [bundle(), bundle()];
  const at = (path: string, line: number): string => `at ${pathToFileURL(path).href}:${line}:1`;
  expect(stacks.read(at(first, 1))).toBe('at libs/internal/platform/kernel/src/fault.ts:5:1');
  rmSync(`${first}.map.gz`);
  expect(stacks.read(at(first, 1))).toBe('at libs/internal/platform/kernel/src/fault.ts:5:1');
  expect(stacks.read(at(second, 1))).toBe(at(second, 1));
  await clock.advance(10_000);
  expect(stacks.read(at(second, 1))).toBe('at libs/internal/platform/kernel/src/fault.ts:5:1');
});
