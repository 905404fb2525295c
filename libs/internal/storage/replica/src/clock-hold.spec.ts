/** The clock jumps, and the only sender shares it. */
import { GuardedClock } from '@ringwatch/kernel';
import { readEntry } from '@ringwatch/partition';
import { expect, onTestFinished, test } from 'vitest';
import { loadReport } from './fake.ts';
import { PartitionBench } from './fake-partition.ts';

const AHEAD_MS = 2 * 365 * 86_400_000;

async function start() {
  let guarded: GuardedClock | undefined = undefined;
  const options = {
    retainedMs: 200_000,
    guardedClock: { nowMs: () => guarded?.nowMs() ?? Infinity },
  };
  const bench = new PartitionBench(options);
  guarded = new GuardedClock(bench.clock);
  onTestFinished(() => bench.close());
  const run = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second++) {
      await bench.submit(loadReport('local', bench.now));
      await bench.clock.advance(1_000);
    }
  };
  await bench.submit(loadReport('silent', bench.now));
  await run(30);
  return { bench, guarded, run, state: bench.replica.state };
}

test('no host is deleted, and nothing expires, until the date is confirmed', async () => {
  const { bench, guarded, run, state } = await start();
  bench.clock.jumpWall(AHEAD_MS);
  await run(130);
  expect(bench.replica.certainMs).toBe(bench.clock.nowMs() - AHEAD_MS);
  expect(state.hosts.get('silent')).toBeDefined();
  guarded.confirm();
  await run(70);
  expect(state.hosts.get('silent')).toBeUndefined();
});

test('the log is trimmed by running time, and keeps its old routes', async () => {
  const { bench, run, state } = await start();
  bench.clock.jumpWall(AHEAD_MS);
  await run(150);
  expect(state.firstIndex).toBe(1);
  const { appliedIndex } = state;
  await run(250);
  expect(state.firstIndex).toBeGreaterThan(appliedIndex);
  const entries = bench.log.entries.map(({ data }) => readEntry(data));
  const keeps = entries.flatMap((entry) => (entry.kind === 'trim' ? [entry.body.keepsRoutes] : []));
  expect(new Set(keeps)).toEqual(new Set([true]));
});

test.each([1970, 2021])('the correction of a clock that shows %i deletes no silent host', async (year) => {
  const { bench, guarded, run, state } = await start();
  const backMs = bench.clock.nowMs() - Date.UTC(year, 1);
  bench.clock.jumpWall(-backMs);
  await run(130);
  bench.clock.jumpWall(backMs);
  guarded.confirm();
  await run(130);
  expect(state.hosts.get('silent')).toBeDefined();
});
