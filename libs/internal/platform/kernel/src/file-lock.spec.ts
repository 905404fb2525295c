import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { acquireFileLock } from './file-lock.ts';

let folder: string;
let path: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'ringwatch-lock-'));
  path = join(folder, 'lock');
});
afterEach(() => rm(folder, { recursive: true }));

const module = new URL('file-lock.ts', import.meta.url).href;
const MODULE_ARGS = ['--conditions=@ringwatch/source', '--input-type=module', '-e'];
const locked = expect.objectContaining({ code: 'failed_precondition', reason: 'store_locked' });

/** Returns the pid of a process that has already exited. */
function deadPid(): number {
  return Number(execFileSync(process.execPath, ['-p', 'process.pid'], { encoding: 'utf8' }));
}

test('a held lock cannot be acquired, even by the same process, until it is released', () => {
  const unlock = acquireFileLock(path);
  expect(() => acquireFileLock(path)).toThrow(locked);
  unlock();
  acquireFileLock(path)();
  expect(existsSync(path)).toBe(false);
});

test('another process can acquire the lock only after its owner released it or exited', () => {
  const attempt = `
    const { acquireFileLock } = await import('${module}');
    try { acquireFileLock(process.argv[1]); console.log('won'); } catch (fault) { console.log(fault.reason); }
  `;
  const other = (): string =>
    execFileSync(process.execPath, [...MODULE_ARGS, attempt, path], { encoding: 'utf8' }).trim();
  const unlock = acquireFileLock(path);
  expect(other()).toBe('store_locked');
  unlock();
  expect(other()).toBe('won'); // That process exits without releasing the lock.
  acquireFileLock(path)();
});

test('a lock is held although its pid means nothing here, as for an owner in another container', () => {
  const unlock = acquireFileLock(path);
  writeFileSync(path, `${deadPid()} 1`);
  expect(() => acquireFileLock(path)).toThrow(/is in use by process \d+ of another container/);
  unlock();
  acquireFileLock(path)();
  expect(readdirSync(folder)).toEqual([]);
});

test.each([
  { title: 'a dead process', content: () => `${deadPid()} 1` },
  { title: 'an earlier process with the same pid', content: () => `${process.pid} 1` },
  { title: 'no process', content: () => '' },
])('the lock of $title is taken over', ({ content }) => {
  writeFileSync(path, content());
  const unlock = acquireFileLock(path);
  expect(readFileSync(path, 'utf8')).toMatch(new RegExp(`^${process.pid} `));
  unlock();
});

test('the lock of a killed process is taken over, although its parent does not reap it', async () => {
  const holding = `
    const { acquireFileLock } = await import('${module}');
    acquireFileLock(process.argv[1]);
    setTimeout(() => undefined, 60_000);
  `;
  // `sleep` replaces the shell as the parent, and never waits for a child.
  const parent = spawn('sh', [
    '-c',
    '"$@" & exec sleep 60',
    'sh',
    process.execPath,
    ...MODULE_ARGS,
    holding,
    path,
  ]);
  onTestFinished(() => void parent.kill());
  const owner = await vi.waitFor(() => Number.parseInt(readFileSync(path, 'utf8'), 10), { timeout: 15_000 });
  expect(() => acquireFileLock(path)).toThrow(locked);
  process.kill(owner, 'SIGKILL');
  await vi.waitFor(() => acquireFileLock(path)(), { timeout: 15_000 });
  expect(readFileSync(`/proc/${owner}/stat`, 'utf8')).toContain(') Z ');
});

test('a stale lock cannot be acquired while another process is taking it over', () => {
  const taker = acquireFileLock(`${path}.takeover`);
  writeFileSync(path, `${deadPid()} 1`);
  expect(() => acquireFileLock(path)).toThrow(locked);
  taker();
  acquireFileLock(path)();
});

test.each([
  { title: 'a process that crashed', content: () => `${deadPid()} 1` },
  { title: 'a full disk', content: () => '' },
])('a takeover file left by $title does not block the next start', ({ content }) => {
  writeFileSync(path, `${deadPid()} 1`);
  writeFileSync(`${path}.takeover`, content());
  acquireFileLock(path)();
  expect(readdirSync(folder)).toEqual([]);
});

test('the lock recovers from several consecutive crashes during takeover', () => {
  writeFileSync(path, '');
  for (let left = 0; left < 5; left++) {
    // Each process dies after creating its takeover file and before removing any.
    const before = readdirSync(folder);
    const dying = `
      import fs from 'node:fs';
      import { syncBuiltinESMExports } from 'node:module';
      fs.renameSync = () => process.kill(process.pid, 'SIGKILL');
      syncBuiltinESMExports();
      const { acquireFileLock } = await import('${module}');
      acquireFileLock(process.argv[1]);
    `;
    const ended = spawnSync(process.execPath, [...MODULE_ARGS, dying, path]);
    expect(ended.signal).toBe('SIGKILL');
    expect(readdirSync(folder).length).toBeGreaterThan(before.length);
  }
  acquireFileLock(path)();
  expect(readdirSync(folder)).toEqual([]);
});

test('exactly one of several processes that race for a stale lock acquires it', async () => {
  const attempt = `
    const { acquireFileLock } = await import('${module}');
    process.stdout.write('ready');
    process.stdin.once('data', () => {
      try {
        acquireFileLock(process.argv[1]);
        process.stdout.write(' won');
      } catch {
        process.stdout.write(' lost');
      }
    });
  `;
  for (const content of [`${deadPid()} 1`, '']) {
    writeFileSync(path, content);
    writeFileSync(`${path}.takeover`, `${deadPid()} 1`);
    const rivals = Array.from({ length: 6 }, () => spawn(process.execPath, [...MODULE_ARGS, attempt, path]));
    const said = rivals.map(() => '');
    rivals.forEach((rival, i) => rival.stdout.on('data', (text) => (said[i] += String(text))));
    const all = (pattern: RegExp): Promise<void> =>
      vi.waitFor(() => expect(said.every((text) => pattern.test(text))).toBe(true), { timeout: 15_000 });
    await all(/ready/);
    for (const rival of rivals) rival.stdin.write('go');
    await all(/won|lost/);
    for (const rival of rivals) rival.kill('SIGKILL');
    expect(said.filter((text) => text.endsWith('won'))).toHaveLength(1);
  }
});

test('releasing does not remove a lock that another process now holds', () => {
  const unlock = acquireFileLock(path);
  writeFileSync(path, '1 1');
  unlock();
  expect(existsSync(path)).toBe(true);
});
