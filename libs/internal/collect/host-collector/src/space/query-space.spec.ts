import { mkdtempSync, statfsSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { queryInSubprocess, queryOnThread } from './query-space.ts';

test('a thread and a subprocess return the same result', async () => {
  const path = import.meta.dirname;
  const [thread, inSubprocess] = [await queryOnThread(path), await queryInSubprocess(path).answer];
  expect([inSubprocess.blocks, inSubprocess.bsize]).toEqual([thread.blocks, thread.bsize]);
  expect(thread.blocks * thread.bsize).toBe(statfsSync(path).blocks * statfsSync(path).bsize);
});

test('a missing path is a fault that names the path', async () => {
  await expect(queryInSubprocess('/nowhere at all').answer).rejects.toThrow('/nowhere at all');
  await expect(queryOnThread('/nowhere at all')).rejects.toThrow('ENOENT');
});

test('a killed subprocess is a fault', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-stat-'));
  // The real subprocess may finish before it can be killed.
  writeFileSync(join(folder, 'stat'), '#!/bin/sh\nexec sleep 60\n', { mode: 0o755 });
  vi.stubEnv('PATH', `${folder}:${process.env['PATH']}`);
  const { answer, stop } = queryInSubprocess('/');
  vi.unstubAllEnvs();
  stop?.();
  await expect(answer).rejects.toMatchObject({ code: 'unavailable' });
});
