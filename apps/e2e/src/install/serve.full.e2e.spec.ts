import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, onTestFinished, test } from 'vitest';
import { freePort } from '../../../../tools/services/index.mjs';
import { ROOT } from '../system.ts';

test('nx run broker:serve streams the log of the broker', async () => {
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
  const lines: string[] = [];
  for await (const line of createInterface({ input: child.stdout })) {
    lines.push(line);
    if (line.startsWith('{') && line.includes('"msg":"listening"')) break;
  }
  expect(child.exitCode).toBeNull();
  expect(JSON.parse(lines.at(-1) as string)).toMatchObject({ app: 'broker', msg: 'listening' });
});
