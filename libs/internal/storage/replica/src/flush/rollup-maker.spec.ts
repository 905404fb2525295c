import { Fault } from '@ringwatch/kernel';
import { DAY_MS, HOUR_MS, hourStartMs, MemoryPages, RollupPage, SampleBatch } from '@ringwatch/samples';
import { expect, onTestFinished, test, vi } from 'vitest';
import { PartitionBench } from '../fake-partition.ts';
import { toSampleStore } from '../fake-target.ts';
import { Leadership } from '../leadership.ts';

vi.setConfig({ testTimeout: 60_000 });

function open(retentionMs = 15 * DAY_MS) {
  const bench = new PartitionBench();
  onTestFinished(() => bench.close());
  const pages = new MemoryPages(bench.clock);
  const sampleRollups = Object.assign(pages.openRollups(), { postponedMs: () => 0 });
  Object.assign(bench.target, {
    sampleRollups,
    retentionMs: () => retentionMs,
    samples: toSampleStore(pages),
  });
  const hourMs = hourStartMs(bench.clock.nowMs());
  const hostIds = ['a'];
  const send = async (...hours: number[]): Promise<void> => {
    const batch = new SampleBatch();
    for (const hour of hours)
      for (const id of hostIds)
        batch.of(id).add(`m{instance="${id}"}`, Math.round(hourMs + hour * HOUR_MS), 1, false);
    await Promise.all([
      bench.replica.writer.submitSamples({ hosts: batch.hosts, metadata: [] }),
      bench.clock.advance(5_000),
    ]);
  };
  const counts = async (): Promise<number[]> => {
    const stored = await sampleRollups.pages('a', { start: 0, end: Infinity });
    return stored.pages.flatMap(({ bytes }) => new RollupPage(bytes).rollupsOf(0).map(({ count }) => count));
  };
  const { clock, replica } = bench;
  return { clock, replica, hostIds, hourMs, send, counts, build: vi.spyOn(sampleRollups, 'build') };
}

test('stored samples get rollups, and late samples update them', async () => {
  const { send, counts } = open();
  await send(-200.5, -100.5, -3.5);
  expect(await counts()).toEqual([1, 1, 1]);
  await send(-100.75);
  expect(await counts()).toEqual([1, 2, 1]);
});

test('the current hour costs one build, after it has settled', async () => {
  const { clock, hourMs, send, counts, build } = open();
  await clock.advance(Math.max(0, hourMs + HOUR_MS / 2 - clock.nowMs()));
  await send(-5.5, -3.5);
  build.mockClear();
  await send(0.1);
  await send(0.2);
  await clock.advance(hourMs + 1.3 * HOUR_MS - clock.nowMs());
  expect(build).not.toHaveBeenCalled();
  await clock.advance(HOUR_MS / 10);
  expect(build).toHaveBeenCalledOnce();
  expect(await counts()).toEqual([1, 1, 2]);
});

test('a build that failed while the clock was ahead is repeated after the correction', async () => {
  const { clock, send, counts, build } = open();
  const nowMs = vi.spyOn(Leadership.prototype, 'nowMs', 'get').mockReturnValue(clock.nowMs() + 365 * DAY_MS);
  build.mockRejectedValueOnce(new Error('the store has failed'));
  await send(-3.5);
  expect(await counts()).toEqual([]);
  nowMs.mockRestore();
  await clock.advance(2_000);
  expect(await counts()).toEqual([1]);
});

test('a short retention builds rollups after each window', async () => {
  const { clock, hourMs, send, counts } = open(HOUR_MS / 2);
  await send(-2, (clock.nowMs() - hourMs) / HOUR_MS);
  await clock.advance(600_000);
  expect(await counts()).toEqual([1]);
});

test('every host has rollups, and is no longer short-lived once its samples span an hour', async () => {
  const { clock, replica, send, counts } = open();
  const isShortLived = () =>
    replica.reader.hostRetention.isEmpty(replica.state.hosts.get('a')!, clock.nowMs() + 20 * DAY_MS);
  await send(-50.9, -50.1);
  expect([await counts(), isShortLived()]).toEqual([[2], true]);
  await send(-3.5);
  expect([await counts(), isShortLived()]).toEqual([[2, 1], false]);
});

test('a failed build is retried after a delay', async () => {
  const { clock, send, counts, build } = open();
  build.mockRejectedValueOnce(new Error('the store is down'));
  await send(-5.5, -3.5);
  expect(build).toHaveBeenCalledOnce();
  await clock.advance(30_000);
  expect(await counts()).toEqual([1, 1]);
});

test('an unavailable target is tried once per pass', async () => {
  const { clock, hostIds, send, counts, build } = open();
  hostIds.push('b', 'c');
  build.mockRejectedValueOnce(new Fault('unavailable', 'the store is down'));
  await send(-5.5, -3.5);
  expect(build).toHaveBeenCalledOnce();
  await clock.advance(30_000);
  expect(await counts()).toEqual([1, 1]);
});
