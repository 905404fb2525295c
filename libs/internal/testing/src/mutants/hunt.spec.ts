import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { failedScenarios, firstFailedRun } from './hunt.ts';

vi.setConfig({ testTimeout: 60_000 });

async function writeBundle(source: string): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'ringwatch-hunt-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const bundle = join(folder, 'bundle.mjs');
  await writeFile(bundle, source);
  return bundle;
}

test('the search starts at the first seed, and stops at the first violation', async () => {
  const bundle = await writeBundle(
    'export const run = ({ seed }) => ({ violation: seed % 3 === 0 ? "two leaders" : undefined });',
  );
  const hunt = await firstFailedRun(bundle, { simulate: 'run', firstSeed: 4, count: 9, budgetMs: 60_000 });
  expect(hunt).toEqual({ failed: { seed: 6, violation: 'two leaders' }, runs: 3 });
});

test('scenarios that cannot be imported find no bug', async () => {
  const bundle = await writeBundle("import './missing.mjs';");
  await expect(failedScenarios(bundle, '')).rejects.toThrow('the scenarios crashed');
});
