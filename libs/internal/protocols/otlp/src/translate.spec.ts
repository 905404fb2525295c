import { Fault } from '@ringwatch/kernel';
import { expect, test } from 'vitest';
import type { DataPoint, Metric } from './messages.ts';
import { attributesOf, CUMULATIVE, DELTA, linesOf, requestOf } from './requests.suite.ts';
import { encodeResponse, responseOf } from './response.ts';
import { translate } from './translate.ts';

const STORED = { written: 1, refused: 0 };
const timeUnixNano = 7_999_999n;
const gauge = (name: string, ...points: DataPoint[]): Metric => ({
  name,
  gauge: { dataPoints: points.map((point) => ({ timeUnixNano, ...point })) },
});
const cumulative = (point: DataPoint) => ({
  aggregationTemporality: CUMULATIVE,
  dataPoints: [{ timeUnixNano, ...point }],
});

test('gauges and sums become one series each, with metadata', () => {
  const request = translate(
    requestOf([
      { ...gauge('cpu.use', { asDouble: Number.NaN }), unit: '1', description: 'Share of time' },
      { name: 'sent', unit: 'By', sum: { ...cumulative({ asInt: 5n }), isMonotonic: true } },
      { name: 'open', unit: '1', sum: cumulative({ asInt: -2n }) },
    ]),
  );
  expect(linesOf(request)).toEqual(['cpu_use_ratio NaN 7', 'sent_bytes_total 5 7', 'open -2 7']);
  expect(request.metadata).toEqual([
    { name: 'cpu_use_ratio', type: 'gauge', help: 'Share of time', unit: '' },
    { name: 'sent_bytes_total', type: 'counter', help: '', unit: 'bytes' },
    { name: 'open', type: 'gauge', help: '', unit: '' },
  ]);
  expect(responseOf(request, STORED)).toEqual({});
});

test('histograms get cumulative buckets, and summaries get quantiles', () => {
  const attributes = attributesOf({ z: '1', a: '2' });
  const buckets = { count: 6n, sum: 2.5, explicitBounds: [0.5, 1], bucketCounts: [1n, 2n, 3n] };
  const request = requestOf([
    { name: 'h', histogram: cumulative({ attributes, ...buckets }) },
    { name: 'bare', histogram: cumulative({ count: 1n }) },
    { name: 's', summary: { dataPoints: [{ timeUnixNano, count: 2n, quantileValues: [{ value: 4 }] }] } },
  ]);
  expect(linesOf(translate(request))).toEqual([
    'h_sum{a="2",z="1"} 2.5 7',
    'h_count{a="2",z="1"} 6 7',
    'h_bucket{a="2",le="0.5",z="1"} 1 7',
    'h_bucket{a="2",le="1",z="1"} 3 7',
    'h_bucket{a="2",le="+Inf",z="1"} 6 7',
    'bare_count 1 7',
    'bare_bucket{le="+Inf"} 1 7',
    's_sum 0 7',
    's_count 2 7',
    's{quantile="0"} 4 7',
  ]);
});

test('a point without a recorded value marks all its series as stale', () => {
  const metrics = [gauge('g', { flags: 1 }), { name: 'h', histogram: cumulative({ flags: 1 }) }];
  expect(linesOf(translate(requestOf(metrics)))).toEqual([
    'g stale 7',
    'h_count stale 7',
    'h_bucket{le="+Inf"} stale 7',
  ]);
});

test('a resource gives job, instance, the host and target_info', () => {
  const identity = { 'service.namespace': 'eu', 'service.name': 'shop', 'service.instance.id': 'a1' };
  const metric = gauge('g', { asInt: 1n, attributes: attributesOf({ job: 'replaced' }) });
  const request = translate(requestOf([metric], { ...identity, 'host.name': 'web-1', 'os.type': 'linux' }));
  expect(request.batch.hosts.map(({ hostId }) => hostId)).toEqual(['web-1']);
  expect(linesOf(request)).toEqual([
    'g{exported_job="replaced",host_name="web-1",instance="a1",job="eu/shop"} 1 7',
    'target_info{host_name="web-1",instance="a1",job="eu/shop",os_type="linux"} 1 7',
  ]);
  expect(linesOf(translate(requestOf([metric], identity)))).toHaveLength(1);
  expect(linesOf(translate(requestOf([metric], { 'os.type': 'linux' })))).toEqual([
    'g{job="replaced",os_type="linux"} 1 7',
  ]);
});

test('target_info has a sample at most 150 s before each data point', () => {
  const points = [900, 0, 100, 150, 950].map((second) => ({ asInt: 1n, timeUnixNano: BigInt(second * 1e9) }));
  const lines = linesOf(translate(requestOf([gauge('g', ...points)], { 'service.name': 'a', b: 'c' })));
  expect(lines.slice(5).map((line) => Number(line.split(' ')[2]) / 1_000)).toEqual([0, 150, 900, 950]);
});

test('attributes of every type become labels, and colliding names share one', () => {
  const attributes = attributesOf({
    a_b: 'second',
    'a.b': 'first',
    big: { intValue: 2n ** 63n - 1n },
    empty: {},
    list: { arrayValue: { values: [{ stringValue: 'x' }, { boolValue: false }, { doubleValue: 1.5 }, {}] } },
    map: { kvlistValue: { values: attributesOf({ k: { bytesValue: 'AQ==' } }) } },
  });
  expect(linesOf(translate(requestOf([gauge('g', { asInt: 1n, attributes })])))).toEqual([
    String.raw`g{a_b="first;second",big="9223372036854775807",` +
      String.raw`list="[\"x\",false,1.5,null]",map="{\"k\":\"AQ==\"}"} 1 7`,
  ]);
});

test('exemplars are counted, and are no partial success', () => {
  const request = translate(requestOf([gauge('g', { asInt: 1n, exemplars: [{}, {}, {}, {}] })]));
  expect(linesOf(request)).toEqual(['g 1 7']);
  expect(request.exemplars).toBe(4);
  expect(responseOf(request, STORED)).toEqual({});
});

test('exemplars cause no partial success', () => {
  const request = { unsupported: { exemplar: 1 }, countRefusedPoints: () => 0 };
  expect(responseOf(request, STORED)).toEqual({});
});

test('refused samples are a partial success, or a permanent error if nothing is stored', () => {
  const firstFault = new Fault('out_of_range', 'too old', { reason: 'timestamp_too_old' });
  const histogram = { name: 'h', histogram: cumulative({ count: 1n }) };
  const request = translate(requestOf([histogram, gauge('g', { asInt: 1n })]));
  request.onRefused?.('job:', 0, 2);
  expect(responseOf(request, { written: 1, refused: 2, firstFault }).partialSuccess).toEqual({
    rejectedDataPoints: '1',
    errorMessage: 'too old (samples stored: 1, refused: 2)',
  });
  expect(() => responseOf(request, { written: 0, refused: 3, firstFault })).toThrow(
    '[invalid_argument] too old',
  );
});

test('a conflict of deltas is counted in points of deltas, even if nothing is stored', () => {
  const firstFault = new Fault('invalid_argument', 'taken', { reason: 'delta_conflict' });
  const histogram = { name: 'h', histogram: { ...cumulative({ count: 1n }), aggregationTemporality: DELTA } };
  const request = translate(requestOf([gauge('g', { asInt: 1n }), gauge('f', { asInt: 1n }), histogram]));
  request.onRefused?.('job:', 0, 2, () => firstFault);
  const { partialSuccess } = responseOf(request, { written: 0, refused: 2, firstFault });
  expect(partialSuccess?.rejectedDataPoints).toBe('1');
});

test('the protobuf response has the field numbers of OTLP', () => {
  const partialSuccess = { rejectedDataPoints: '3', errorMessage: 'no' };
  expect(encodeResponse({ partialSuccess }).toString('hex')).toBe('0a06080312026e6f');
  expect(encodeResponse({})).toHaveLength(0);
});

test.each<[string, Metric]>([
  ['no ASCII letter', gauge('...', { asInt: 1n })],
  ['no value', gauge('bad', {})],
  ['"__name__"', gauge('bad', { asInt: 1n, attributes: attributesOf({ __name__: 'x' }) })],
  ['"__proto__"', gauge('bad', { asInt: 1n, attributes: [{ key: '..proto..' }] })],
  ['temporality', { name: 'bad', sum: { dataPoints: [{ asInt: 1n }] } }],
])('an invalid point (%s) is named, and valid points are kept', (problem, metric) => {
  const request = translate(requestOf([metric, gauge('g', { asInt: 1n }), metric]));
  expect(linesOf(request)).toEqual(['g 1 7']);
  expect(request.invalid?.count).toBe(2);
  expect(request.invalid?.first.detail).toContain(`"${metric.name}"`);
  expect(request.invalid?.first.detail).toContain(problem);
});

test('a small request cannot expand without bound', () => {
  const histogram = (buckets: number, label: string): Metric => ({
    name: 'h',
    histogram: cumulative({
      attributes: attributesOf({ label }),
      explicitBounds: Array.from({ length: buckets }, (_, i) => i),
      bucketCounts: Array.from({ length: buckets }, () => 0n),
    }),
  });
  expect(() => translate(requestOf([histogram(500_000, '')]))).toThrow('smaller requests');
  expect(() => translate(requestOf([histogram(1_000, 'x'.repeat(100_000))]))).toThrow('smaller requests');
});
