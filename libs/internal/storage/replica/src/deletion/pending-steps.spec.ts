import { toPlain } from '@ringwatch/metrics';
import { reportOf } from '@ringwatch/metrics/fake';
import { ReportStatus, type KeySelectors } from '@ringwatch/partition';
import { expect, onTestFinished, test } from 'vitest';
import { PartitionBench } from '../fake-partition.ts';
import { FakeTarget } from '../fake-target.ts';

const METRIC_A = [[{ name: '__name__', type: '=', value: 'a' }]] as const;

function newGate() {
  let resolve = () => {};
  const promise = new Promise<void>((done) => (resolve = done));
  return { promise, resolve };
}

/** The store has received a late report after the step of a deletion, and has not acknowledged either. */
async function open(selectors: KeySelectors | undefined, metrics: Record<string, number>) {
  const target = new FakeTarget();
  const bench = new PartitionBench({ target });
  const { replica, clock } = bench;
  const timestamp = bench.now - 10;
  await bench.submit(reportOf('h', bench.now, { a: 1, b: 1 }));
  await clock.advance(300_000);

  const [steps, writes] = [newGate(), newGate()];
  onTestFinished(() => {
    writes.resolve();
    return bench.close();
  });
  const write = target.write.bind(target);
  target.write = async (reports) => {
    const outcomes = await write(reports);
    await writes.promise;
    return outcomes;
  };
  target.deleteSeries = () => steps.promise;
  // The second deletion waits for the step of the first, until the late report starts its step.
  for (const [id, some] of [
    ['first', METRIC_A],
    ['second', selectors],
  ] as const) {
    const series = [{ hostIds: ['h'], origin: 'reported', ...(some && { selectors: some }) }] as const;
    await replica.writer.deleteSeries({
      id,
      by: '',
      description: '',
      startMs: 0,
      endMs: clock.nowMs(),
      series,
    });
    await clock.advance(3_000);
  }
  expect(await bench.submit(reportOf('h', timestamp, metrics))).toEqual([ReportStatus.late]);
  steps.resolve();
  await clock.advance(1_000);
  expect(await target.point('h', timestamp)).toBeDefined();

  const read = async () => {
    const { reports, missing } = await replica.reader.query.range('h', timestamp, timestamp + 1, 10);
    return { metrics: reports.map((report) => toPlain(report).metrics), missing };
  };
  const acknowledge = async () => {
    writes.resolve();
    await clock.advance(1_000);
  };
  return { timestamp, read, acknowledge };
}

test('a late report that a pending step may have masked is a gap until the step is known', async () => {
  const { timestamp, read, acknowledge } = await open(METRIC_A, { a: 2, b: 3 });
  expect((await read()).missing).toMatchObject([{ cause: 'behind', from: timestamp }]);
  await acknowledge();
  expect(await read()).toEqual({ metrics: [{ a: 2, b: 3 }], missing: [] });
});

test('a late report without the deleted series is complete at once', async () => {
  const { read } = await open(METRIC_A, { b: 3 });
  expect(await read()).toEqual({ metrics: [{ b: 3 }], missing: [] });
});

test('a late report after a deletion of whole reports is complete at once', async () => {
  const { read } = await open(undefined, { a: 2, b: 3 });
  expect(await read()).toEqual({ metrics: [{ a: 2, b: 3 }], missing: [] });
});
