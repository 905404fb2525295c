import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';

test.each([0, 1, 69])('a process whose pool threads are all blocked exits with its code %d', async (code) => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-end-'));
  const pipe = join(folder, 'pipe');
  execFileSync('mkfifo', [pipe]);
  const program = `
    import { readFile } from 'node:fs/promises';
    import { endProcess } from ${JSON.stringify(import.meta.resolve('./end-process.ts'))};
    for (let i = 0; i < 5; i++) readFile(${JSON.stringify(pipe)}); // Opening it waits for a writer.
    setTimeout(() => endProcess(${code}, true), 50);`;
  const child = spawn(process.execPath, ['--input-type=module', '--eval', program], { timeout: 10_000 });
  expect(await once(child, 'exit')).toEqual([code, null]);
  rmSync(folder, { recursive: true });
});
