import { expect, test } from 'vitest';
import { ask, QueryBench } from '../../query-bench.suite.ts';
import { histogramOf, submitSamples } from '../../sample-bench.suite.ts';

const LABELS = { __name__: 'latency', instance: 'a' };

async function open() {
  const bench = new QueryBench();
  const startMs = (Math.floor(bench.now / 3_600) - 1) * 3_600_000;
  await submitSamples(bench, [[LABELS, startMs, histogramOf(9, 1, 3)]]);
  const thread = bench.thread({}, bench.local, { resultCacheBytes: 2 ** 20 });
  const range = { kind: 'query_range', startMs, endMs: startMs + 120_000, stepMs: 60_000, explain: true };
  const askTwice = async (expression: string) => {
    await ask(thread, { ...range, expression });
    return ask(thread, { ...range, expression });
  };
  return { bench, startMs, askTwice };
}

test('a result with histograms is evaluated each time', async () => {
  const { askTwice } = await open();
  const { data, explanation } = await askTwice('latency');
  expect(explanation.resultCache.outcome).toBe('miss');
  expect(data.result[0].histograms).toHaveLength(3);
});

test('a quantile is cached, until a torn sample gives it a warning', async () => {
  const { bench, startMs, askTwice } = await open();
  const expression = 'histogram_quantile(1, latency)';
  expect((await askTwice(expression)).explanation.resultCache.outcome).toBe('hit');
  await submitSamples(bench, [
    [{ ...LABELS, '~part': 'sum' }, startMs + 1, 9],
    [LABELS, startMs + 1, 4],
  ]);
  expect((await askTwice(expression)).warnings).toEqual([expect.stringContaining('incomplete')]);
});
