import { expect, onTestFinished, test } from 'vitest';
import { loadReport } from '../fake.ts';
import { PartitionBench } from '../fake-partition.ts';
import { FakeTarget } from '../fake-target.ts';
import type { Target } from '../target.ts';

const DAY_MS = 86_400_000;

test.each([
  ['a shorter retention spares unflushed data', 1, 0, { before: 60, after: 1 }],
  ['a longer retention covers unflushed data', 90, 0, { before: 90, after: 90 }],
  ['a change that a wrong clock has dated ahead is in force', 1, DAY_MS, { before: 1, after: 1 }],
])('%s', async (_, newDays, aheadMs, expected) => {
  let days = 60;
  const past: { untilMs: number; retentionMs: number }[] = [];
  const writtenDays: Record<string, number> = {};
  const write: Target['write'] = async (reports, { retentionMs }) => {
    for (const { hostId } of reports) writtenDays[hostId] = retentionMs(hostId) / DAY_MS;
    return reports.map(() => 'written');
  };
  const target = Object.assign(new FakeTarget(), {
    write,
    isFailing: true,
    retentionMs: () => days * DAY_MS,
    packed: { chunks: () => Promise.reject(new Error('no read is expected')) },
  });
  const bench = new PartitionBench({ target, pastRetentionsOf: () => past });
  onTestFinished(() => bench.close());
  await bench.submit(loadReport('before', bench.now));
  await bench.clock.advance(1_000);
  past.push({ untilMs: bench.clock.nowMs() + aheadMs, retentionMs: days * DAY_MS });
  days = newDays;
  await bench.submit(loadReport('after', bench.now));
  target.isFailing = false;
  await bench.clock.advance(5_000);
  expect(writtenDays).toEqual(expected);
});
