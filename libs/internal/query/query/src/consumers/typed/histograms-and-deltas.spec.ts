import { TopHostsRequest } from '@ringwatch/contracts';
import { expect, test } from 'vitest';
import { histogramOf, submitSamples } from '../../sample-bench.suite.ts';
import { topHosts } from './top-hosts.ts';
import { TypedBench } from './typed-bench.suite.ts';

/** The histogram has 60 observations per minute, and the delta series 120 events. */
async function open() {
  const bench = new TypedBench();
  const origin = bench.hourAgo(1);
  const deltas = { __name__: 'sent_total', __temporality__: 'delta', instance: 'a' };
  for (let minute = 0; minute < 10; minute++) {
    const timeMs = (origin + minute * 60) * 1_000;
    await submitSamples(bench, [
      [{ __name__: 'latency', instance: 'a' }, timeMs, histogramOf(1_000, 20 * minute + 1, 40 * minute + 1)],
      [deltas, timeMs, 120],
    ]);
  }
  const top = async (metric: string, name = '') => {
    const request = { ...TopHostsRequest.decode(Buffer.alloc(0)), metric, function: name };
    return (await topHosts({ ...request, range: { start: origin, end: origin + 600 } }, bench.context()))
      .hosts;
  };
  return { bench, origin, top };
}

test('an aggregate sees only the count of a histogram', async () => {
  const { bench, origin } = await open();
  for (const name of ['last', 'p100']) {
    const request = { metric: 'latency', function: name, together: 'sum', stepSeconds: 600 };
    expect((await bench.aggregate(origin, 0, 600, request)).values).toEqual([[0, 542]]);
  }
});

test.each(['increase', 'rate'])('an aggregate refuses the %s of deltas, and names a query', async (name) => {
  const { bench, origin } = await open();
  const aggregate = bench.aggregate(origin, 0, 600, { metric: 'sent_total', function: name });
  await expect(aggregate).rejects.toThrow(`use PromQL, such as sum(${name}(sent_total[5m]))`);
});

test('Top-K ranks a histogram by its count, and deltas by their sum', async () => {
  const { bench, top } = await open();
  const metadata = [{ name: 'latency', type: 'histogram', help: '', unit: '' } as const];
  await Promise.all([
    bench.benchOf('a').replica.writer.submitSamples({ hosts: [], metadata }),
    bench.advance(0.002),
  ]);
  expect(await top('latency', 'last')).toEqual([{ hostId: 'a', value: 542 }]);
  expect(await top('latency')).toEqual([{ hostId: 'a', value: expect.closeTo(1) }]);
  expect(await top('sent_total')).toEqual([{ hostId: 'a', value: 2 }]);
});
