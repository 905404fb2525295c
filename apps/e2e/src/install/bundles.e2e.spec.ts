import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterEach, describe, expect, test } from 'vitest';
import { appMain } from '../system.ts';

const GRPC = ['--grpc-port', '0'];
const OPENAPI = '/api/v1/openapi.json';
/** `paths` load further chunks and assets of the bundle. */
const APPS = [
  { app: 'broker', flags: GRPC, paths: [OPENAPI] },
  { app: 'config-sync', flags: GRPC, paths: [OPENAPI] },
  { app: 'visualization-gateway', flags: ['--brokers', '127.0.0.1:1'], paths: [OPENAPI, '/'] },
  { app: 'agent', flags: ['--brokers', '127.0.0.1:1'], paths: [] },
];

afterEach(stopAll);

describe.each(APPS)('the bundle of $app', ({ app, flags, paths }) => {
  test('starts in an empty directory, responds, and exits with 0', { tags: ['full'] }, async () => {
    const folder = mkdtempSync(join(tmpdir(), 'ringwatch-bundle-'));
    cpSync(dirname(appMain(app)), folder, { recursive: true });
    const child = await ChildApp.start({
      main: join(folder, 'main.js'),
      args: ['--http-port', '0', ...flags],
      cwd: folder,
    });
    expect((await fetch(`${child.http}/livez`)).status).toBe(200);
    expect((await fetch(`${child.http}/metrics`)).headers.get('content-type')).toContain('text/plain');
    for (const path of paths) expect((await fetch(`${child.http}${path}`)).status, `GET ${path}`).toBe(200);
    expect(await child.stop()).toBe(0);
  });

  test('exits with 78 on an invalid configuration and lists all errors', async () => {
    const started = ChildApp.start({ main: appMain(app), args: ['--http-port', 'abc', '--colour', 'red'] });
    const error = await started.catch((caught: Error) => caught.message);
    expect(error).toContain('(78)');
    expect(error).toContain('--colour');
    expect(error).toContain('--http-port');
  });
});

test.each([...APPS.map(({ app }) => app), 'single', 'cli'])(
  'the bundle of %s refuses an older Node before it loads any other file',
  (app) => {
    const main = join(mkdtempSync(join(tmpdir(), 'ringwatch-bundle-')), 'main.mjs');
    cpSync(appMain(app), main);
    const old = `data:text/javascript,Object.defineProperty(process.versions, 'node', { value: '25.9.0' })`;
    const { status, stderr } = spawnSync(process.execPath, ['--import', old, main], { encoding: 'utf8' });
    expect(stderr).toMatch(/^ringwatch needs Node\.js 26 or later, and .* is 25\.9\.0: install .*\n$/);
    expect(status).toBe(1);
  },
);
