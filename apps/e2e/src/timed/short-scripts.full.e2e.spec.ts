/** A real agent and real scripts, with default settings. The machine must be otherwise idle. */
import { execFile } from 'node:child_process';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { promql } from '../alerts/instant-query.ts';
import { launch, stopLaunchers } from '../launcher.ts';

const DURATIONS = [25, 35, 15, 15, 60, 16, 20, 15, 19, 30];
/** The period of the agent's readings, and the delay until a report has one. */
const LAG_SECONDS = 13;
const WAIT = { timeout: 60_000, interval: 1_000 };
const HOG = `const held = Buffer.alloc(700 * 2 ** 20, 1);
while (held[0] === 1 && performance.now() < process.argv[2] * 1000);`;
const FORKER = `while [ "$SECONDS" -lt 35 ]; do head -c 20000000 /dev/zero | sha256sum > /dev/null; done`;

const run = promisify(execFile);
let url: string;

beforeAll(async () => {
  ({ url } = await launch());
  await vi.waitFor(async () => expect(await promql(url, 'program_cpu_ratio')).not.toEqual([]), WAIT);
});
afterAll(stopLaunchers);

test('ten scripts of 15 to 60 s are each listed at their time', { timeout: 420_000 }, async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'ringwatch-scripts-'));
  const runs = [];
  for (const [i, seconds] of DURATIONS.entries()) {
    const script = join(folder.path, `job-${i}.js`);
    await writeFile(script, HOG);
    const start = Date.now() / 1_000;
    await run(process.execPath, [script, `${seconds}`]);
    runs.push({ program: `node job-${i}.js`, start, end: Date.now() / 1_000 });
  }
  await expect.poll(() => promql(url, 'program_cpu_ratio{program=~"node job-.+"}'), WAIT).toEqual([]);
  for (const { program, start, end } of runs) {
    const [series] = await promql(url, `program_cpu_ratio{program="${program}"}[10m]`);
    const times = series?.values?.map(([time]) => time) ?? [];
    expect(series?.metric['program']).toBe(program);
    expect(times[0]).toBeGreaterThan(start - 1);
    expect(times[0]).toBeLessThan(end + 2);
    expect(times.at(-1)).toBeLessThan(end + LAG_SECONDS);
  }
});

test('a script has the CPU time of its short-lived children', { timeout: 120_000 }, async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'ringwatch-scripts-'));
  await writeFile(join(folder.path, 'forker.sh'), FORKER);
  await run('bash', [join(folder.path, 'forker.sh')]);
  const peak = 'max_over_time(program_cpu_ratio{program="bash forker.sh"}[1m])';
  expect(await promql(url, `${peak} > 0.7 < 2.1`)).toHaveLength(1);
});
