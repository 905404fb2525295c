import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';

let clone: string;

beforeEach(() => {
  clone = mkdtempSync(join(tmpdir(), 'ringwatch-run-'));
  mkdirSync(join(clone, 'tools'));
  mkdirSync(join(clone, 'bin'));
  for (const name of ['run.mjs', 'lock.mjs', 'launch/install.mjs', 'launch/require-node.mjs'])
    cpSync(join(import.meta.dirname, name), join(clone, 'tools', name));
  writeFileSync(join(clone, 'package-lock.json'), '{}');
  // A stub installer that takes half a second and logs its start and end.
  const npm = '#!/bin/sh\necho begin >> installs\nmkdir -p node_modules\nsleep 0.5\necho end >> installs\n';
  writeFileSync(join(clone, 'bin', 'npm'), npm, { mode: 0o755 });
});

async function run(): Promise<number> {
  const env = { ...process.env, PATH: `${join(clone, 'bin')}:${process.env['PATH']}` };
  const child = spawn('node', ['tools/run.mjs', 'true'], { cwd: clone, env, stdio: 'ignore' });
  const [code] = (await once(child, 'exit')) as [number];
  return code;
}

const installs = (): string => readFileSync(join(clone, 'installs'), 'utf8');

test('concurrent commands install once, and all wait for the installation', async () => {
  expect(await Promise.all([run(), run(), run()])).toEqual([0, 0, 0]);
  expect(installs()).toBe('begin\nend\n');
  expect(existsSync(join(clone, '.install-lock'))).toBe(false);
});

test('the lock of a killed installation is ignored', async () => {
  // No system assigns a PID this high.
  writeFileSync(join(clone, '.install-lock'), '99999999');
  expect(await run()).toBe(0);
  expect(installs()).toBe('begin\nend\n');
});

test.each(['start', 'test'])('on another operating system, npm %s fails before it installs', (script) => {
  const macOs = `data:text/javascript,Object.defineProperty(process, 'platform', { value: 'darwin' })`;
  const args = ['--import', macOs, 'tools/run.mjs', 'node', `tools/${script}.mjs`];
  const env = { PATH: join(clone, 'bin') };
  const { status, stderr } = spawnSync(process.execPath, args, { cwd: clone, env, encoding: 'utf8' });
  expect(stderr).toBe('ringwatch needs Linux, and this is darwin: use a Linux container or VM\n');
  expect(status).toBe(1);
  expect(existsSync(join(clone, 'installs'))).toBe(false);
});

test('an older Node gets one message, before anything is installed', () => {
  const old = `data:text/javascript,Object.defineProperty(process.versions, 'node', { value: '25.9.0' })`;
  const args = ['--import', old, 'tools/run.mjs', 'node', 'tools/start.mjs'];
  const env = { PATH: join(clone, 'bin') };
  const { status, stderr } = spawnSync(process.execPath, args, { cwd: clone, env, encoding: 'utf8' });
  expect(stderr).toMatch(/^ringwatch needs Node\.js 26 or later, and .* is 25\.9\.0: install .*\n$/);
  expect(status).toBe(1);
  expect(existsSync(join(clone, 'installs'))).toBe(false);
});
