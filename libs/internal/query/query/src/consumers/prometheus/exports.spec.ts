/** Remote read and federation. apps/e2e/src/prometheus/exports.e2e.spec.ts uses a real Prometheus. */
import { Readable } from 'node:stream';
import { QueryRequest } from '@ringwatch/contracts';
import { parseMatchers } from '@ringwatch/promql/internal';
import { decodeSampledResponse, decodeXorChunk, encodeReadRequest, readSeries } from '@ringwatch/remote-read';
import { beforeEach, describe, expect, test } from 'vitest';
import { QueryBench, reportOf } from '../../query-bench.suite.ts';
import { DEFAULT_QUERY_LIMITS, type QueryLimits } from '../../runtime/query-limits.ts';
import { histogramOf, submitSamples } from '../../sample-bench.suite.ts';
import { runPrometheusQuery } from './prometheus-query.ts';

const WEB = { onlyHosts: { patterns: ['web-*'] } };
const LIMITS = [
  [{ seriesMax: 1 }, '--query-series-max'],
  [{ samplesMax: 1 }, '--query-samples-max'],
  [{ memoryBytesMax: 400 }, '--query-memory-bytes-max'],
] as const;

let bench: QueryBench;
let timeMs: number;

beforeEach(async () => {
  bench = new QueryBench();
  timeMs = bench.now * 1_000;
  await bench.submit(reportOf('web-1', bench.now, { load: 1 }));
  await submitSamples(bench, [
    [{ __name__: 'load', instance: 'db-1' }, timeMs, 2],
    [{ __name__: 'load', instance: 'db-1' }, timeMs + 1, 3],
    [{ __name__: 'ended', instance: 'db-1' }, timeMs, 1],
    [{ __name__: 'ended', instance: 'db-1' }, timeMs + 1, 'stale'],
    [{ __name__: 'old', instance: 'db-1' }, timeMs - 300_000, 1],
    [{ __name__: 'a.b', 'c.d': '"\\\n', c_d: 'é' }, timeMs, -Infinity],
  ]);
});

async function run(request: Partial<QueryRequest>, limits: Partial<QueryLimits> = {}): Promise<Buffer> {
  const options = { limits: { ...DEFAULT_QUERY_LIMITS, ...limits }, nowMs: () => timeMs + 10 };
  const context = bench.context(bench.routed, undefined, options);
  const { data } = await runPrometheusQuery({ ...QueryRequest.decode(Buffer.alloc(0)), ...request }, context);
  return Buffer.concat(data);
}

describe.each(['samples', 'chunks'] as const)('a remote read of %s', (responseType) => {
  function createRequest(selectors: string[], startMs = -(2 ** 53), endMs = 2 ** 53): Partial<QueryRequest> {
    const queries = selectors.map((text) => ({ matchers: parseMatchers(text), startMs, endMs }));
    return { kind: 'remote_read', readRequest: encodeReadRequest({ queries, responseType }) };
  }

  async function readValues(request: Partial<QueryRequest>): Promise<number[][]> {
    const body = await run(request);
    if (responseType === 'samples')
      return decodeSampledResponse(body, Infinity)
        .flat()
        .map(({ values }) => [...values]);
    const all: number[][] = [];
    for await (const { chunks } of readSeries(Readable.from([body])))
      all.push(chunks.flatMap(({ data }) => [...decodeXorChunk('', data).values]));
    return all;
  }

  test('has the series of each query in label order, and no future samples of up', async () => {
    expect(await readValues(createRequest(['load', 'none', 'up']))).toEqual([[2, 3], [1], [1]]);
  });

  test('has only the range, with both bounds, and only the scope', async () => {
    expect(await readValues(createRequest(['load'], timeMs + 1, timeMs + 1))).toEqual([[3]]);
    expect(await readValues(createRequest(['load'], timeMs + 1, timeMs))).toEqual([]);
    expect(await readValues({ ...createRequest(['{job=~".*"}']), ...WEB })).toEqual([[1], [1]]);
  });

  test.each(LIMITS)('shares %j among its queries', async (limits, flag) => {
    await expect(run(createRequest(['old', 'old']), limits)).rejects.toThrow(flag);
  });
});

describe('federation', () => {
  const request = { kind: 'federate', selectors: ['{"a.b"}', 'load', '{instance="db-1"}'] };

  test('has the last sample of each current series once', async () => {
    expect(String(await run({ ...request, name: 'allow-utf-8' })).split('\n')).toEqual([
      '# TYPE "a.b" untyped',
      `{"a.b","c.d"="\\"\\\\\\n",c_d="é",instance=""} -Inf ${timeMs}`,
      '# TYPE load untyped',
      `load{instance="db-1"} 3 ${timeMs + 1}`,
      `load{instance="web-1",job="ringwatch"} 1 ${timeMs}`,
      '',
    ]);
  });

  test('uses underscores for a client without quoted names', async () => {
    expect(String(await run(request))).toContain('a_b{c_d="\\"\\\\\\n;é",instance=""}');
  });

  test('has only the scope', async () => {
    const text = String(await run({ ...request, ...WEB }));
    expect(text.match(/instance="[^"]*"/g)).toEqual(['instance="web-1"']);
  });

  test.each(LIMITS)('obeys %j', async (limits, flag) => {
    await expect(run(request, limits)).rejects.toThrow(flag);
  });
});

describe('a series with a float and then a histogram', () => {
  beforeEach(() =>
    submitSamples(bench, [
      [{ __name__: 'mixed', instance: 'db-2' }, timeMs, 5],
      [{ __name__: 'mixed', instance: 'db-2' }, timeMs + 1, histogramOf(1, 7)],
      [{ __name__: 'native', instance: 'db-2' }, timeMs, histogramOf(1, 7)],
    ]),
  );

  function read(selector: string, hasSampledFallback: boolean, allowsSampledFallback: boolean) {
    const queries = [{ matchers: parseMatchers(selector), startMs: 0, endMs: timeMs + 1 }];
    const readRequest = encodeReadRequest({ queries, responseType: 'chunks', hasSampledFallback });
    const request = { ...QueryRequest.decode(Buffer.alloc(0)), kind: 'remote_read', readRequest };
    return runPrometheusQuery({ ...request, allowsSampledFallback }, bench.context());
  }

  test('turns a read of chunks into a sampled one, in which no count is a float', async () => {
    const { data, end } = await read('{instance="db-2"}', true, true);
    expect(end.isSampledFallback).toBe(true);
    expect(decodeSampledResponse(Buffer.concat(data), Infinity).flat()).toMatchObject([
      { values: Float64Array.of(5), histograms: [{ timeMs: expect.any(Number) }] },
      { values: Float64Array.of(), histograms: [{ timeMs: expect.any(Number) }] },
    ]);
    expect((await read('load', true, true)).end.isSampledFallback).toBeUndefined();
  });

  test.each([
    ['client', false, true],
    ['gateway', true, false],
  ])('has only the float for a %s that needs chunks', async (_, hasFallback, allowsFallback) => {
    const { data, end } = await read('{instance="db-2"}', hasFallback, allowsFallback);
    const values: number[][] = [];
    for await (const { chunks } of readSeries(Readable.from([Buffer.concat(data)])))
      values.push(chunks.flatMap((chunk) => [...decodeXorChunk('', chunk.data).values]));
    expect(values).toEqual([[5]]);
    expect(end.isSampledFallback).toBeUndefined();
  });

  test('is not federated', async () => {
    expect(String(await run({ kind: 'federate', selectors: ['{instance="db-2"}'] }))).toBe('');
  });
});
