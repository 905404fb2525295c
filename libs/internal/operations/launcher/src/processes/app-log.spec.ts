import { mkdirSync, mkdtempDisposableSync, mkdtempSync, readFileSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { AppLog, LOG_BYTES_MAX } from './app-log.ts';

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

test('a full log is rotated during a run, and no line is lost', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'ringwatch-log-'));
  const path = join(folder.path, 'app.log');
  const log = new AppLog(path);
  log.begin();
  log.write('x'.repeat(LOG_BYTES_MAX - 1));
  log.write('first');
  log.write('second');
  expect(statSync(`${path}.1`).size).toBe(LOG_BYTES_MAX);
  expect(readFileSync(path, 'utf8')).toBe('first\nsecond\n');
});
