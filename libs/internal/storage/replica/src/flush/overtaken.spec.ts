import { sleep } from '@ringwatch/kernel';
import { controlEntry } from '@ringwatch/partition';
import { expect, onTestFinished, test } from 'vitest';
import { loadReport } from '../fake.ts';
import { PartitionBench } from '../fake-partition.ts';
import { FakeTarget, makeLocal } from '../fake-target.ts';

/** A local store whose log is trimmed regardless of its progress, as on a follower. */
function follower(settings: object) {
  const target = makeLocal(Object.assign(new FakeTarget(), settings));
  const bench = new PartitionBench({ target });
  onTestFinished(() => bench.close());
  const indexes: number[] = [];
  /** Appends a report per second, and retains the last 20. */
  const run = async (seconds: number) => {
    for (let second = 0; second < seconds; second++) {
      await bench.submit(loadReport('a', bench.now));
      indexes.push(bench.replica.state.appliedIndex);
      const before = indexes.at(-20);
      if (before !== undefined)
        await bench.log.propose(controlEntry('trim', { before }, bench.clock.nowMs()));
      await bench.clock.advance(1_000);
    }
  };
  return { bench, target, run };
}

test('a store that a trim has passed catches up, although it must queue for each write', async () => {
  let queueMs = 25_000;
  const turn = (work: () => Promise<void>) => sleep(bench.clock, queueMs).then(work);
  const { bench, target, run } = follower({ turn });
  await run(10);
  queueMs = 3_000;
  await run(50);
  expect(bench.replica.flush.flusher.losses).toBe(1);
  expect(target.written.length).toBeGreaterThan(45);
  queueMs = 0;
  await bench.clock.advance(3_000);
});

test('a store that begins at a trimmed log is written at once, and not at the end of its batch', async () => {
  const { bench, target, run } = follower({ gatherMs: 600_000, isFailing: true });
  await run(30);
  target.isFailing = false;
  await bench.clock.advance(3_000);
  expect(target.written).toHaveLength(20);
  await run(5);
  expect(bench.replica.flush.flusher.losses).toBe(1);
});

test('a store keeps up although more than one batch arrives between its turns', async () => {
  let queueMs = 6_000;
  const turn = (work: () => Promise<void>) => sleep(bench.clock, queueMs).then(work);
  const { bench, target, run } = follower({ turn });
  await run(30);
  const bytesPerSecond = bench.replica.flush.retainedBytes / 20;
  Object.assign(target, { writeBytes: 4 * bytesPerSecond });
  await run(200);
  expect(bench.replica.flush.flusher.losses).toBe(0);
  queueMs = 0;
  await bench.clock.advance(6_000);
});

test('a slow write becomes urgent although its own backlog is small', async () => {
  const urgencies: boolean[] = [];
  const write = async (_: unknown, { isUrgent }: { isUrgent: () => boolean }) => {
    for (let step = 0; step < 3; step++) {
      await sleep(bench.clock, 2_000);
      urgencies.push(isUrgent());
    }
    return ['written'];
  };
  const { bench, run } = follower({ write });
  await run(1);
  await bench.clock.advance(10_000);
  expect(urgencies).toEqual([false, false, true]);
});
