import { HostSamples } from '@ringwatch/samples';
import { expect, onTestFinished, test } from 'vitest';
import { PartitionBench } from '../fake-partition.ts';
import { DISCARDED_SAMPLES, FakeTarget, makeLocal } from '../fake-target.ts';

/** The series `x` of the host `h` has had a sample every minute. */
async function open() {
  const target = makeLocal(new FakeTarget());
  target.samples = DISCARDED_SAMPLES;
  const bench = new PartitionBench({ target });
  onTestFinished(() => bench.close());
  const { replica, clock } = bench;
  const send = async (kind: 'sample' | 'marker', agoMs = 0) => {
    const samples = new HostSamples('h');
    samples.add('x', clock.nowMs() - agoMs, 1, kind === 'marker');
    const sent = replica.writer.submitSamples({ hosts: [samples], metadata: [] });
    await clock.advance(2);
    expect(await sent).toMatchObject({ accepted: 1, refusals: [] });
  };
  const series = [{ hostIds: ['h'], origin: 'imported' }] as const;
  const deleteFrom = (startMs: number, endMs = clock.nowMs()) =>
    replica.writer.deleteSeries({ id: String(endMs), by: '', description: '', startMs, endMs, series });
  await send('sample', 60_000);
  await send('sample');
  return { replica, clock, send, deleteFrom };
}

test.each([15_000, 600_000])('a marker %i ms after a deletion creates no series', async (delayMs) => {
  const { replica, clock, send, deleteFrom } = await open();
  await deleteFrom(0);
  await clock.advance(delayMs);
  await send('marker');
  expect(replica.state.series.size).toBe(0);
});

test('a marker does not create a deleted host again', async () => {
  const { replica, send } = await open();
  await replica.writer.deleteHost('h');
  await send('marker');
  expect(replica.state.hosts.size).toBe(0);
});

test('a marker ends the samples that a deletion has left', async () => {
  const { replica, clock, send, deleteFrom } = await open();
  await deleteFrom(clock.nowMs() - 1_000);
  await send('marker');
  expect(replica.state.series.size).toBe(1);
});

test.each([0, 200_000])('a marker ends a series that returned %i ms before', async (delayMs) => {
  const { replica, clock, send, deleteFrom } = await open();
  await deleteFrom(0);
  await send('sample');
  await clock.advance(delayMs);
  const markerMs = clock.nowMs();
  await send('marker');
  expect(replica.state.hosts.get('h')?.samples?.lastMs).toBe(markerMs);
});

test('a marker ends a series that returned, although its old range was deleted again', async () => {
  const { replica, clock, send, deleteFrom } = await open();
  await deleteFrom(0);
  await clock.advance(10_000);
  const returnedMs = clock.nowMs();
  await send('sample');
  await clock.advance(200_000);
  await deleteFrom(0, returnedMs - 1);
  expect(replica.state.series.size).toBe(0);
  await send('marker');
  expect(replica.state.series.size).toBe(1);
});
