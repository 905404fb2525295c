import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, test } from 'vitest';

const LOADER = new URL('../../../../../tools/load-sources.ts', import.meta.url);
const SOURCE_FLAGS = [`--import=${LOADER.href}`, '--conditions=@ringwatch/source'];

const index = new URL('index.ts', import.meta.url).href;

test('a process is killed even if its main thread is blocked in a native call', async () => {
  const program = `
    const { Lifecycle, Readiness } = await import('${index}');
    const logger = { debug() {}, info() {}, warn() {}, error() {} };
    const lifecycle = new Lifecycle({ logger, readiness: new Readiness(), deadlineMs: 200 });
    lifecycle.on('close', 'store', () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0));
    lifecycle.install();
    setInterval(() => undefined, 1_000);
    process.stdout.write('up');
  `;
  const args = [...SOURCE_FLAGS, '--input-type=module', '-e', program];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  await once(child.stdout, 'data');
  child.kill('SIGTERM');
  const [, signal] = await once(child, 'exit');
  expect(signal).toBe('SIGKILL');
});

test('a pause of the whole process does not use up its shutdown deadline', async () => {
  const program = `
    const { Lifecycle, Readiness } = await import('${index}');
    const logger = { debug() {}, info() {}, warn() {}, error() {} };
    const lifecycle = new Lifecycle({ logger, readiness: new Readiness(), deadlineMs: 4_000 });
    const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
    lifecycle.on('close', 'store', async () => {
      await sleep(500); // The thread with the forced deadline starts meanwhile.
      process.stdout.write('pausing');
      process.kill(process.pid, 'SIGSTOP');
      await sleep(100);
    });
    lifecycle.install();
    setInterval(() => undefined, 1_000);
    process.kill(process.pid, 'SIGTERM');
  `;
  const args = [...SOURCE_FLAGS, '--input-type=module', '-e', program];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  await once(child.stdout, 'data');
  setTimeout(() => child.kill('SIGCONT'), 6_500);
  expect(await once(child, 'exit')).toEqual([0, null]);
}, 60_000);
