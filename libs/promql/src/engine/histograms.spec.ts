import { describe, expect, test } from 'vitest';
import { parseHistogram } from '../../conformance/histogram-notation.ts';
import { runScript } from '../../conformance/run-script.ts';
import {
  evaluate,
  format,
  MemorySource,
  parse,
  type EvaluateOptions,
  type Histogram,
  type SeriesSource,
} from '../index.ts';

const FINE = '{{schema:1 count:20 sum:60 offset:3 buckets:[10 10]}}';
const AFTER_RESET = '{{count:7 buckets:[1 6]}} {{count:9 buckets:[2 7]}}';
const LOAD = `
load 10s
  wait{pod="a"} {{count:10 sum:30 offset:1 buckets:[5 5]}}+{{count:10 sum:30 offset:1 buckets:[5 5]}}x9
  wait{pod="b"} ${FINE}+${FINE}x9
  moved {{count:4 buckets:[4]}}+{{count:2 buckets:[2]}}x1 ${AFTER_RESET} stale
  size{pod="a"} {{schema:-53 count:8 sum:90 custom_values:[10 20] buckets:[4 2 2]}}x3
  size{pod="b"} {{schema:-53 count:4 sum:50 custom_values:[20 40] buckets:[3 1]}}x3
  queue {{count:5 buckets:[5] counter_reset_hint:gauge}} {{count:2 buckets:[2] counter_reset_hint:gauge}}
  changing 1 3 {{count:7 buckets:[7]}} {{count:9 buckets:[9]}} 5
  level{pod="c"} 3x9
`;

/** Each case is a time, a query and the lines of its expectations. */
const CASES: readonly (readonly [string, string, ...string[]])[] = [
  ['30s', 'moved', 'moved {{count:9 buckets:[2 7]}}'],
  ['40s', 'moved'],
  ['30s', 'timestamp(moved offset 5s)', '{} 20'],
  [
    '0',
    '-wait{pod="a"}',
    '{pod="a"} {{count:-10 sum:-30 offset:1 buckets:[-5 -5] counter_reset_hint:gauge}}',
  ],
  ['0', '2 * wait{pod="a"} / 10', '{pod="a"} {{count:2 sum:6 offset:1 buckets:[1 1]}}'],
  ['0', 'wait{pod="b"} - on () wait{pod="a"}', '{} {{count:10 sum:30 offset:1 buckets:[-5 15]}}'],
  ['0', 'level * on () group_right wait{pod="a"}', '{pod="a"} {{count:30 sum:90 offset:1 buckets:[15 15]}}'],
  ['0', 'wait == bool on () group_left wait{pod="a"}', '{pod="a"} 1', '{pod="b"} 0'],
  ['0', 'wait > 1', 'expect info regex: operator ">": histogram > float'],
  ['0', 'wait + size', 'expect warn regex: incompatible bucket layout encountered for binary operator \\+'],
  [
    '0',
    'size{pod="a"} </ 15',
    'size{pod="a"} {{schema:-53 count:5 sum:32.5 custom_values:[10 20] buckets:[4 1]}}',
  ],
  ['0', 'histogram_count(wait{pod="a"} >/ 1 + 1)', '{pod="a"} 5'],
  ['0', 'level </ 5', 'expect info regex: float </ float'],
  ['0', 'sum(wait)', '{} {{count:30 sum:90 offset:1 buckets:[5 25]}}'],
  [
    '0',
    'avg(size)',
    'expect info regex: reconciled during aggregation',
    '{} {{schema:-53 count:6 sum:70 custom_values:[20] buckets:[4.5 1.5]}}',
  ],
  ['0', 'sum(wait or level)', 'expect warn regex: mix of histograms and floats for aggregation'],
  ['0', 'sum(queue or size)', 'expect warn regex: exponential and custom buckets'],
  ['0', 'count(wait or level)', '{} 3'],
  ['0', 'max(wait or level)', 'expect info regex: ignored histogram in max aggregation', '{} 3'],
  ['0', 'topk(2, wait or level)', 'expect info regex: ignored histogram in topk', 'level{pod="c"} 3'],
  [
    '0',
    'count_values("v", wait{pod="a"} * 1e5)',
    '{v="{count:1e+06, sum:3e+06, (1,2]:500000, (2,4]:500000}"} 1',
  ],
  ['0', 'abs(wait or level)', '{pod="c"} 3'],
  ['0', 'sort(wait or level)', 'level{pod="c"} 3'],
  ['0', 'scalar(wait or level)', '3'],
  ['90s', 'sum(rate(wait[1m]))', 'expect no_info', '{} {{count:3 sum:9 offset:1 buckets:[0.5 2.5]}}'],
  ['90s', 'histogram_avg(rate(wait{pod="a"}[1m:20s]))', '{pod="a"} 3'],
  ['40s', 'resets(moved[1m])', '{} 1'],
  ['30s', 'increase(moved[30s])', '{} {{count:13.5 buckets:[3 10.5]}}'],
  ['20s', 'irate(moved[1m])', '{} {{count:0.7 buckets:[0.1 0.6]}}'],
  ['10s', 'idelta(queue[1m])', 'expect no_warn', '{} {{count:-3 buckets:[-3]}}'],
  ['10s', 'histogram_count(irate(queue[1m]))', 'expect warn regex: not a counter: "queue"', '{} 0.2'],
  ['30s', 'histogram_count(delta(moved[20s]))', 'expect warn regex: not a gauge: "moved"', '{} 4'],
  ['30s', 'avg_over_time(moved[20s])', 'expect no_warn', '{} {{count:8 buckets:[1.5 6.5]}}'],
  ['30s', 'histogram_count(sum_over_time(moved[1m]))', 'expect warn regex: conflicting counter', '{} 26'],
  ['40s', 'rate(changing[1m])', 'expect warn regex: histograms and floats for metric name "changing"'],
  ['40s', 'max_over_time(changing[1m])', 'expect info regex: ignored histograms in a range', '{} 5'],
  ['40s', 'changes(changing[1m]) + resets(changing[1m]) / 10', '{} 4.2'],
  ['10s', 'sum_over_time(changing[1m])', 'expect no_warn', '{} 4'],
  ['0', 'histogram_quantile(0.75, wait{pod="a"})', '{pod="a"} 2.82842712'],
  ['0', 'histogram_quantile(0.625, size{pod="a"})', '{pod="a"} 15'],
  ['0', 'histogram_quantile(0.99, size{pod="a"})', '{pod="a"} 20'],
  ['0', 'histogram_fraction(2, 2.82842712, wait{pod="a"})', '{pod="a"} 0.25'],
  ['0', 'histogram_stdvar(queue)', '{} 0.5'],
  ['0', 'histogram_sum(level)'],
];

test.each(CASES)('at %s, %s has the right result', async (time, query, ...expected) => {
  const outcomes = await runScript([LOAD, `eval instant at ${time} ${query}`, ...expected].join('\n'));
  expect(outcomes).toMatchObject([{ status: 'passed', detail: '' }]);
});

test('the trim operators are formatted, and need a vector', () => {
  expect(format(parse('a</1>/on(b)c'))).toBe('a </ 1 >/ on (b) c');
  expect(() => parse('1 </ 2')).toThrow('not allowed between scalars');
  expect(() => parse('a </ bool 2')).toThrow('only be used on comparison operators');
});

describe('results', () => {
  const histogram = parseHistogram('count:2 sum:3 buckets:[2]');
  const source = new MemorySource().add({ __name__: 'f' }, [[0, 1]]).add({ __name__: 'h' }, [
    [0, 1],
    [1_000, histogram],
  ]);
  const firstSeries = async (query: string, time: EvaluateOptions['time']) => {
    const { value } = await evaluate(parse(query), { source, time });
    return 'series' in value ? value.series[0] : undefined;
  };

  test.each([
    ['f', 0],
    ['f[1m]', 0],
    ['sum(f * 2)', { startMs: 0, endMs: 1_000, stepMs: 500 }],
    ['h[1m]', 0],
    ['histogram_sum(h)', 1_000],
  ])('%s at %j has only floats, and no property for histograms', async (query, time) => {
    expect(Object.keys((await firstSeries(query, time))!)).toEqual(['labels', 'timestamps', 'values']);
  });

  test('a histogram has its count among the values', async () => {
    const series = await firstSeries('h[1m]', 1_000);
    expect(series?.values).toEqual(Float64Array.of(1, 2));
    expect(series?.histograms).toEqual([undefined, histogram]);
  });

  test.each([true, false])('reduced histograms are the results (kernels: %s)', async (usesKernels) => {
    const reduced: SeriesSource = {
      async *select() {
        const samples = {
          timestamps: Float64Array.of(1_000),
          values: Float64Array.of(2),
          histograms: [histogram],
        };
        yield [{ labels: { __name__: 'h' }, ...samples, isReduced: true }];
      },
    };
    const time = { startMs: 0, endMs: 2_000, stepMs: 1_000 };
    const { value } = await evaluate(parse('histogram_sum(sum(rate(h[1m])))'), {
      source: reduced,
      time,
      usesKernels,
    });
    expect(value).toMatchObject({
      series: [{ timestamps: Float64Array.of(1_000), values: Float64Array.of(3) }],
    });
  });
});

describe('limits', () => {
  const STEPS = 50;
  const BUCKETS = 100;
  const timestamps = Float64Array.from({ length: STEPS }, (_, i) => i * 1_000);
  const histograms = Array.from(timestamps, (_, i): Histogram =>
    parseHistogram(`count:${i * BUCKETS} buckets:[${`${i} `.repeat(BUCKETS)}]`),
  );
  const values = Float64Array.from(histograms, ({ count }) => count);
  let selections = 0;
  const fleet: SeriesSource = {
    async *select() {
      selections++;
      for (let host = 0; host < 100; host++)
        yield [{ labels: { __name__: 'h', host: String(host) }, timestamps, values, histograms }];
    },
  };
  const run = (query: string, options: Partial<EvaluateOptions> = {}) =>
    evaluate(parse(query), {
      source: fleet,
      time: { startMs: 0, endMs: (STEPS - 1) * 1_000, stepMs: 1_000 },
      limits: { memoryBytesMax: 1_000_000 },
      ...options,
    });

  test.each(['histogram_quantile(1, sum(rate(h[10s])))', 'max(histogram_quantile(1, rate(h[10s])))'])(
    '%s reads its input once, and does not hold it',
    async (query) => {
      selections = 0;
      const { value } = await run(query);
      expect('series' in value && value.series[0]?.values.at(-1)).toBe(2 ** (BUCKETS - 1));
      expect(selections).toBe(1);
    },
  );

  test.each(['h', 'count(sum by (host) (h))', 'count(h + h)', 'count(count_over_time((h * 2)[20s:10ms]))'])(
    '%s stops at the memory limit',
    async (query) => {
      await expect(run(query)).rejects.toMatchObject({ limit: 'memoryBytesMax' });
    },
  );

  test.each(['count(sum_over_time(h[1m]))', 'sum(rate(h[1m]))'])(
    '%s reports its buckets as work',
    async (query) => {
      const amounts: number[] = [];
      await run(query, { checkpoint: (amount) => void amounts.push(amount) });
      expect(amounts.reduce((sum, amount) => sum + amount)).toBeGreaterThan(100 * STEPS * BUCKETS);
      expect(Math.max(...amounts)).toBeLessThan(40_000);
    },
  );
});
