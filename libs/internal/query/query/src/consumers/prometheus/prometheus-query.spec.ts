import { describe, expect, test } from 'vitest';
import { ask, QueryBench, reportOf } from '../../query-bench.suite.ts';

const DAY = 86_400;

async function fleet() {
  const bench = new QueryBench();
  const start = bench.now;
  for (const seconds of [0, 10, 20]) {
    await bench.submit(
      reportOf('web-1', start + seconds, { 'cpu_total{mode="user"}': seconds, load: 1 }, { role: 'web' }),
      reportOf(
        'db-1',
        start + seconds,
        seconds === 0 ? { gone: 1 } : { 'cpu_total{mode="idle"}': 2 * seconds },
        { role: 'db', rack: 'r1' },
      ),
    );
    await bench.advance(10);
  }
  await bench.advance(90);
  return { bench, start, thread: bench.thread() };
}

test('a range query is encoded as the Prometheus API encodes it', async () => {
  const { start, thread } = await fleet();
  const range = {
    kind: 'query_range',
    startMs: (start + 10) * 1_000,
    endMs: (start + 20) * 1_000,
    stepMs: 10_000,
  };
  expect(await ask(thread, { ...range, expression: 'sum by (role) (irate(cpu_total[1m]))' })).toEqual({
    warnings: [],
    data: {
      resultType: 'matrix',
      result: [
        { metric: { role: 'db' }, values: [[start + 20, '2']] },
        {
          metric: { role: 'web' },
          values: [
            [start + 10, '1'],
            [start + 20, '1'],
          ],
        },
      ],
    },
  });
  expect((await ask(thread, { expression: '1 / 0', endMs: 1_500 })).data).toEqual({
    resultType: 'scalar',
    result: [1.5, '+Inf'],
  });
});

test.each([
  ['1e22', [1, '10000000000000000000000']],
  ['-2.5e-7', [1, '-0.00000025']],
  ['vector(1e22)', [{ metric: {}, value: [1, '1e+22'] }]],
])('only samples are encoded with an exponent, as in Prometheus: %s', async (expression, result) => {
  const { data } = await ask(new QueryBench().thread(), { expression, endMs: 1_000 });
  expect(data).toMatchObject({ result });
});

describe('up', () => {
  test('is 1 for three intervals after a report, and then 0', async () => {
    const { start, thread } = await fleet();
    const upAt = async (seconds: number) =>
      (await ask(thread, { expression: 'up{job="ringwatch", role="web"}', endMs: (start + seconds) * 1_000 }))
        .data.result[0]?.value[1];
    const times = [-1, 0, 49, 50, 3_000, 40_000, DAY + 49, DAY + 50];
    expect(await Promise.all(times.map(upAt))).toEqual([undefined, '1', '1', '0', '0', '0', '0', '0']);
  });

  test('is 0 in a past outage, and a reported value wins', async () => {
    const bench = new QueryBench();
    const start = bench.now - 30_000;
    await bench.submit(reportOf('a', start, { load: 1 }), reportOf('a', start + 20_000, { up: 7 }));
    await bench.advance(90);
    const range = {
      kind: 'query_range',
      startMs: (start + 10_000) * 1_000,
      endMs: (start + 20_200) * 1_000,
      stepMs: 5_100_000,
    };
    const { data } = await ask(bench.thread(), { ...range, expression: 'up' });
    expect(data.result).toHaveLength(1);
    expect(data.result[0].values.map(([, value]: string[]) => value)).toEqual(['0', '0', '7']);
  });
});

describe('listings', () => {
  test('cover stored history and the computed up', async () => {
    const { thread } = await fleet();
    const list = async (request: object) => (await ask(thread, request)).data;
    expect(await list({ kind: 'label_values', name: '__name__' })).toEqual([
      'cpu_total',
      'gone',
      'load',
      'up',
    ]);
    expect(await list({ kind: 'labels', selectors: ['load', 'cpu_total{mode="user"}'] })).toEqual([
      '__name__',
      'instance',
      'job',
      'mode',
      'role',
    ]);
    expect(await list({ kind: 'label_values', name: 'instance', selectors: ['gone'] })).toEqual(['db-1']);
    expect(await list({ kind: 'series', selectors: ['load', '{__name__="load"}'] })).toEqual([
      { __name__: 'load', instance: 'web-1', job: 'ringwatch', role: 'web' },
    ]);
    expect(await list({ kind: 'metadata', name: 'cpu_total' })).toBeTypeOf('object');
    expect(await ask(thread, { kind: 'labels', limit: 1 })).toEqual({
      data: ['__name__'],
      warnings: ['results truncated due to limit'],
    });
  });

  test('with one selector for each of 1,000 metrics read no more than with one selector', async () => {
    const { thread } = await fleet();
    const list = (selectors: string[]) => ask(thread, { kind: 'series', selectors, explain: true });
    const absent = Array.from({ length: 10_001 }, (_, i) => `absent_${i}`);
    const many = await list(['load', ...absent.slice(0, 998), 'gone']);
    const one = await list(['{__name__=~"load|gone"}']);
    expect(many.data).toHaveLength(2);
    expect(many.data).toEqual(one.data);
    expect(many.explanation.reads.scan.count).toBeLessThanOrEqual(one.explanation.reads.scan.count);
    await expect(list(absent)).rejects.toThrow('10001 selectors (limit 10000)');
  });

  test('and queries show nothing of a host outside the scope', async () => {
    const { start, thread } = await fleet();
    const requests = [
      { kind: 'labels' },
      { kind: 'series', selectors: ['{job="ringwatch"}'] },
      ...['instance', 'role', 'mode', '__name__'].map((name) => ({ kind: 'label_values', name })),
      { expression: '{job="ringwatch"}', endMs: (start + 20) * 1_000 },
    ];
    for (const request of requests) {
      const text = async (patterns: string[]) =>
        JSON.stringify(await ask(thread, { ...request, onlyHosts: { patterns } }));
      expect(await text(['*'])).toMatch(/db|rack|idle|gone/);
      expect(await text(['web-*'])).not.toMatch(/db|rack|idle|gone/);
      expect(await text([])).not.toMatch(/web|db|role|user|load/);
    }
  });
});

test('a gap becomes a warning', async () => {
  const { bench, thread } = await fleet();
  bench.behind = [{ what: 'recent', why: 'this broker may be behind' }];
  const { warnings } = await ask(thread, { expression: 'load', endMs: bench.now * 1_000 });
  expect(warnings).toEqual(['partial response: data may be missing: this broker may be behind']);
});

test.each([
  [{ seriesMax: 1 }, '--query-series-max'],
  [{ samplesMax: 2 }, '--query-samples-max'],
  [{ stepsMax: 2 }, '20 steps, and the limit is 2'],
  [{ memoryBytesMax: 500 }, '--query-memory-bytes-max'],
])('a query past the limit %j fails, and names it', async (limits, text) => {
  const { bench, start } = await fleet();
  const request = {
    kind: 'query_range',
    expression: 'cpu_total',
    startMs: start * 1_000,
    endMs: (start + 20) * 1_000,
    stepMs: 1_000,
  };
  await expect(ask(bench.thread(limits), request)).rejects.toMatchObject({
    code: 'out_of_range',
    reason: 'query_limit',
    detail: expect.stringContaining(text),
  });
});
