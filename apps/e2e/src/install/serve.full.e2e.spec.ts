import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, onTestFinished, test } from 'vitest';
import { freePort } from '../../../../tools/services/index.mjs';
import { ROOT } from '../system.ts';

const WAIT = { timeout: 120_000 };

test('nx run broker:serve streams the log, and restarts the broker when a library changes', async () => {
  const [httpPort, grpcPort] = [await freePort(), await freePort()];
  const dataDir = mkdtempSync(join(tmpdir(), 'ringwatch-serve-'));
  const flags = ['--http-port', `${httpPort}`, '--grpc-port', `${grpcPort}`, '--data-dir', dataDir];
  // Drop the settings of the Nx that runs this spec, which a developer's terminal does not have.
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('NX_')));
  const child = spawn('nx', ['run', 'broker:serve', '--', ...flags], {
    cwd: ROOT,
    stdio: ['ignore', 'pipe', 'inherit'],
    env,
    detached: true,
  });
  const closed = once(child, 'close');
  onTestFinished(async () => {
    process.kill(-(child.pid as number), 'SIGINT');
    await closed;
  });
  const starts: unknown[] = [];
  createInterface({ input: child.stdout }).on('line', (line) => {
    if (line.startsWith('{') && line.includes('"msg":"listening"')) starts.push(JSON.parse(line));
  });
  const start = { app: 'broker', msg: 'listening' };
  await expect.poll(() => starts, WAIT).toMatchObject([start]);

  const source = join(ROOT, 'libs/hash-ring/src/hash-ring.ts');
  const { atime, mtime } = statSync(source);
  // A newer source would make the next `npm start` rebuild the bundles.
  onTestFinished(() => utimesSync(source, atime, mtime));
  writeFileSync(source, readFileSync(source), { flag: 'r+' });
  await expect.poll(() => starts, WAIT).toMatchObject([start, start]);
  expect((await fetch(`http://127.0.0.1:${httpPort}/livez`)).status).toBe(200);
  expect(child.exitCode).toBeNull();
});
