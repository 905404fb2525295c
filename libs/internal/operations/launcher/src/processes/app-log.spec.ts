import { mkdirSync, mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { AppLog } from './app-log.ts';

test('a write failure drops the line and is reported once, and later lines are written', () => {
  const said = vi.spyOn(console, 'error').mockReturnValue();
  const folder = join(mkdtempSync(join(tmpdir(), 'ringwatch-log-')), 'missing');
  const path = join(folder, 'app.log');
  const log = new AppLog(path);
  log.begin();
  log.write('lost');
  log.write('lost');
  expect(said).toHaveBeenCalledOnce();
  expect(said.mock.lastCall?.[0]).toMatch(/^ringwatch: log lines are lost: ENOENT/);
  mkdirSync(folder);
  log.write('kept');
  expect(readFileSync(path, 'utf8')).toBe('kept\n');
  said.mockRestore();
});
