import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { runReadmeExamples } from '../../../../../tools/services/index.mjs';

test('the example in the README runs and returns the values that it claims', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'ringwatch-readme-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const replace = { "'data/store'": JSON.stringify(folder) };
  expect(await runReadmeExamples(new URL('../README.md', import.meta.url), { replace })).toBe(5);
});
