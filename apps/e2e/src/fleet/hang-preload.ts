/** Preloaded into a broker: after SIGUSR2, its main thread blocks while the file HANG_FILE exists. */
import { existsSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';

const POLL_MS = 100;

function hang(): void {
  const cell = new Int32Array(new SharedArrayBuffer(4));
  while (existsSync(process.env['HANG_FILE'] ?? '')) Atomics.wait(cell, 0, 0, POLL_MS);
}

if (isMainThread) process.on('SIGUSR2', hang);
