import type { QueryValue, Series } from '@ringwatch/promql';
import { CUSTOM_SCHEMA, NO_BUCKETS, type Histogram } from '@ringwatch/promql/internal/histograms';
import { expect, test } from 'vitest';
import { QueryBench } from '../../query-bench.suite.ts';
import { DEFAULT_QUERY_LIMITS } from '../../runtime/query-limits.ts';
import { JsonWriter } from './result-json.ts';

const EMPTY: Histogram = {
  schema: 0,
  count: 0,
  sum: 0,
  zeroThreshold: 0,
  zeroCount: 0,
  positive: NO_BUCKETS,
  negative: NO_BUCKETS,
  resetHint: 'unknown',
};
const EMPTY_JSON = '{"count":"0","sum":"0"}';

/** The samples are 1.5 s apart. */
function seriesOf(...samples: (number | Histogram)[]): Series {
  return {
    labels: { a: 'b' },
    timestamps: Float64Array.from(samples, (_, i) => 1_500 * (i + 1)),
    values: Float64Array.from(samples, (sample) => (typeof sample === 'number' ? sample : sample.count)),
    histograms: samples.map((sample) => (typeof sample === 'number' ? undefined : sample)),
  };
}

async function encode(value: QueryValue, memoryBytesMax = Infinity): Promise<string> {
  const limits = { ...DEFAULT_QUERY_LIMITS, memoryBytesMax };
  const out = new JsonWriter(new QueryBench().context(undefined, undefined, { limits }));
  await out.writeValue(value);
  return String(Buffer.concat(out.finish())).replace(/^.*?"result":\[(.*)\]\}$/, '$1');
}

test.each<[string, Partial<Histogram>, string]>([
  ['no buckets', {}, EMPTY_JSON],
  [
    'exponential buckets',
    {
      count: 6.5,
      sum: Number.NaN,
      zeroThreshold: 1e-9,
      zeroCount: 2,
      negative: { indexes: [1], counts: [1] },
      positive: { indexes: [0, 2], counts: [0, 3.5] },
    },
    '{"count":"6.5","sum":"NaN","buckets":[[1,"-2","-1","1"],[3,"-1e-09","1e-09","2"],[0,"2","4","3.5"]]}',
  ],
  [
    'custom buckets',
    { schema: CUSTOM_SCHEMA, count: 3, customBounds: [5], positive: { indexes: [0, 1], counts: [1, 2] } },
    '{"count":"3","sum":"0","buckets":[[3,"-Inf","5","1"],[0,"5","+Inf","2"]]}',
  ],
])('a vector has a histogram with %s in place of a value', async (_, fields, json) => {
  expect(await encode({ type: 'vector', series: [seriesOf({ ...EMPTY, ...fields }), seriesOf(7)] })).toBe(
    `{"metric":{"a":"b"},"histogram":[1.5,${json}]},{"metric":{"a":"b"},"value":[1.5,"7"]}`,
  );
});

test.each([
  [[EMPTY, EMPTY], `"histograms":[[1.5,${EMPTY_JSON}],[3,${EMPTY_JSON}]]`],
  [[1, EMPTY, 2], `"values":[[1.5,"1"],[4.5,"2"]],"histograms":[[3,${EMPTY_JSON}]]`],
  [[1], '"values":[[1.5,"1"]]'],
])('a matrix has only the lists that are not empty (%#)', async (samples, json) => {
  expect(await encode({ type: 'matrix', series: [seriesOf(...samples)] })).toBe(
    `{"metric":{"a":"b"},${json}}`,
  );
});

test('the text of histograms counts towards the memory limit', async () => {
  const indexes = Array.from({ length: 100 }, (_, i) => i + 1);
  const wide = { ...EMPTY, schema: 3, positive: { indexes, counts: indexes } };
  const series = [seriesOf(...Array.from({ length: 200 }, () => wide))];
  await expect(encode({ type: 'matrix', series }, 300_000)).rejects.toThrow('--query-memory-bytes-max');
});
