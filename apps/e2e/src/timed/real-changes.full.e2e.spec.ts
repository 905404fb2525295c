/**
 * "What changed?" finds real load in the series of a default agent. The machine must be otherwise idle, and
 * the temporary folder must be on a disk.
 */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtemp, open, rm } from 'node:fs/promises';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { launch, stopLaunchers, type Launched } from '../launcher.ts';
import { ringwatch } from '../query/guarded-system.ts';

const SETTLE_MS = 10_000;
/** The agent reads its costly sources only a few times per minute. */
const BASELINE_SECONDS = 60;
const LOAD_MS = 17_000;
/** The writer overwrites one file of this size, at most ten times per second. */
const FILE_BYTES = 4 * 1024 * 1024;
const WRITE_PAUSE_MS = 100;

const folder = await mkdtemp(join(tmpdir(), 'ringwatch-writer-'));
const run = promisify(execFile);
let system: Launched;
const ranges = { disk: [] as string[], cpu: [] as string[] };

beforeAll(async () => {
  system = await launch();
  // The dirty pages of earlier programs must not be written during a baseline.
  await run('sync');
  await sleep(SETTLE_MS + BASELINE_SECONDS * 1_000);
  ranges.disk = await recordRange(writeToDisk);
  ranges.cpu = await recordRange(hogCpu);
});

afterAll(stopLaunchers);
afterAll(() => rm(folder, { recursive: true }));

/** Runs a load, and returns the flags that select its time. */
async function recordRange(load: () => Promise<void>): Promise<string[]> {
  const start = new Date().toISOString();
  await load();
  return ['--start', start, '--end', new Date().toISOString()];
}

async function hogCpu(): Promise<void> {
  await run(process.execPath, ['-e', `while (performance.now() < ${LOAD_MS});`]);
}

async function writeToDisk(): Promise<void> {
  const file = await open(join(folder, 'load'), 'w');
  const bytes = randomBytes(FILE_BYTES);
  const endMs = performance.now() + LOAD_MS;
  while (performance.now() < endMs) {
    await file.write(bytes, 0, bytes.length, 0);
    await file.datasync();
    await sleep(WRITE_PAUSE_MS);
  }
  await file.close();
}

test.each([
  ['disk', { __name__: 'disk_written_bytes_total' }],
  ['cpu', { __name__: 'cpu_seconds_total', mode: 'user' }],
] as const)('%s load puts %j among the first five', async (load, own) => {
  const periods = [...ranges[load], `--baseline=${BASELINE_SECONDS}`];
  const command = ['changes', hostname(), '-k', '10', ...periods, '--gateway', system.url];
  const { stdout } = await ringwatch(...command, '--json');
  const { series, compared } = JSON.parse(stdout) as GatewayResponses['rankChanges'];
  console.log(`${compared} series compared\n${(await ringwatch(...command)).stdout}`);
  expect(compared).toBeGreaterThan(50);
  const risen = series.slice(0, 5).filter(({ kind, isRate }) => kind === 'rose' && isRate);
  expect(risen.map(({ labels }) => labels)).toContainEqual(expect.objectContaining(own));
});
