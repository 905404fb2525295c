/** A real agent and a real process, with default settings. */
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { launch, stopLaunchers } from '../launcher.ts';
import { promql } from './instant-query.ts';

/** Shorter than the lookback of five minutes. */
const WAIT = { timeout: 150_000, interval: 1_000 };
const MEMORY = 'program_resident_bytes{program=~".*ending-job.js"}';

afterAll(stopLaunchers);

test('the series of a process ends with its exit, and keeps its history', { timeout: 400_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-series-end-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const script = join(folder, 'ending-job.js');
  writeFileSync(script, 'const held = Buffer.alloc(2 ** 30, 1); setInterval(() => held.length, 1_000);');
  const job = spawn(process.execPath, [script]);
  onTestFinished(() => void job.kill());
  const { url } = await launch();
  const whileComplete = `${MEMORY} and on () agent_source_complete{source="processes"} == 1`;
  await expect.poll(() => promql(url, whileComplete), WAIT).toHaveLength(1);
  job.kill();
  await expect.poll(() => promql(url, MEMORY), WAIT).toEqual([]);
  expect(await promql(url, `last_over_time(${MEMORY}[5m])`)).toHaveLength(1);
});
