import { expect, test } from 'vitest';
import { decodeJson } from './decode-json.ts';
import { decodeProtobuf } from './decode-protobuf.ts';
import { OTLP_LIMITS } from './limits.ts';
import type { AnyValue, ExportRequest } from './messages.ts';
import { attributesOf, linesOf, requestOf, toJson, toProtobuf } from './requests.suite.ts';
import { translate } from './translate.ts';

/** A length-delimited field of less than 128 bytes, in hex. */
const field = (tag: string, ...parts: string[]): string =>
  tag + (parts.join('').length / 2).toString(16).padStart(2, '0') + parts.join('');
const fromHex = (hex: string) => decodeProtobuf(Buffer.from(hex, 'hex'));
/** A request with one metric named `m`. */
const metricHex = (...parts: string[]): string => field('0a', field('12', field('12', '0a016d', ...parts)));
const metricJson = (metric: object): Buffer =>
  toJson({ resourceMetrics: [{ scopeMetrics: [{ metrics: [{ name: 'm', ...metric }] }] }] });
const [ONE, HALF, TWO_MS] = ['000000000000f03f', '000000000000e03f', '80841e0000000000'];

test('summaries, flags and exemplars have the field numbers of OTLP', () => {
  const quantile = field('32', `09${HALF}`, `11${ONE}`);
  const summary = field('5a', field('0a', `19${TWO_MS}`, '210300000000000000', `29${HALF}`, quantile));
  expect(linesOf(translate(fromHex(metricHex(summary))))).toEqual([
    'm_sum 0.5 2',
    'm_count 3 2',
    'm{quantile="0.5"} 1 2',
  ]);
  for (const data of [
    field('2a', field('0a', '4001', '2a00')),
    field('4a', field('0a', '5001', '4200'), '1002'),
  ]) {
    const request = translate(fromHex(metricHex(data)));
    expect(linesOf(request)[0]).toMatch(/stale/);
    expect(request.exemplars).toBe(1);
  }
});

test('exponential histograms have the field numbers and the integer types of OTLP', () => {
  const buckets = [field('42', '0803', field('12', '01ac02')), field('4a', '0802', '1001')];
  const counts = ['213001000000000000', `29${HALF}`, '3001', '390200000000000000'];
  const point = field('0a', '110100000000000000', `19${TWO_MS}`, ...counts, ...buckets, '5a00', `71${HALF}`);
  const [resource] = fromHex(metricHex(field('52', point, '1001'))).resourceMetrics ?? [];
  expect(resource?.scopeMetrics?.[0]?.metrics?.[0]?.exponentialHistogram).toEqual({
    aggregationTemporality: 1,
    dataPoints: [
      {
        startTimeUnixNano: 1n,
        timeUnixNano: 2_000_000n,
        count: 304n,
        sum: 0.5,
        scale: -1,
        zeroCount: 2n,
        positive: { offset: -2, bucketCounts: [1n, 300n] },
        negative: { offset: 1, bucketCounts: [1n] },
        exemplars: [{}],
        zeroThreshold: 0.5,
      },
    ],
  });
});

test('a malformed start time is ignored in both encodings', () => {
  const json = metricJson({ gauge: { dataPoints: [{ startTimeUnixNano: '', asInt: 1 }] } });
  expect(linesOf(translate(decodeJson(json)))).toEqual(['m 1 0']);
  const hex = metricHex(field('2a', field('0a', '1005', `21${ONE}`)));
  expect(linesOf(translate(fromHex(hex)))).toEqual(['m 1 0']);
});

test.each([
  ['protobuf', (request: ExportRequest) => decodeProtobuf(toProtobuf(request))],
  ['JSON', (request: ExportRequest) => decodeJson(toJson(request))],
])('8,192 points of 160 buckets fit one request in %s', { tags: ['full'], timeout: 120_000 }, (_, recode) => {
  const positive = { offset: -80, bucketCounts: Array.from({ length: 160 }, () => 100n) };
  const shared = Object.fromEntries(Array.from({ length: 7 }, (__, i) => [`name${i}`, 'value']));
  const dataPoints = Array.from({ length: 8_192 }, (__, i) => {
    const attributes = attributesOf({ ...shared, id: String(i) });
    return { attributes, timeUnixNano: 1n, count: 16_000n, sum: 1, scale: 3, positive };
  });
  const request = requestOf([{ name: 'h', exponentialHistogram: { aggregationTemporality: 1, dataPoints } }]);
  expect(toJson(request).length).toBeLessThan(OTLP_LIMITS.bodyBytesMax);
  const { histograms } = translate(recode(request));
  expect(histograms?.count).toBe(8_192);
  expect(histograms?.invalid).toBeUndefined();
});

test('protobuf: unknown fields are skipped, repeated messages merge, and the last of a oneof wins', () => {
  const point = field('0a', '310500000000000000', 'f80701', `21${ONE}`);
  const hex = metricHex(field('3a', point), field('2a', point), 'fa0701ff', field('2a', point));
  expect(linesOf(translate(fromHex(hex)))).toEqual(['m 1 0', 'm 1 0']);
});

test.each([
  ['0a05', 'past the end of the request'],
  ['0801', 'wire type 0'],
  ['00', 'illegal tag'],
  ['0a0212020a00', 'past the end of its ResourceMetrics'],
  [metricHex('1201ff'), 'not valid for encoding'],
  [metricHex(field('4a', field('0a', field('3a', '00'), `29${ONE}`))), 'explicitBounds is incomplete'],
])('the protobuf %s is refused: %s', (hex, problem) => {
  expect(() => fromHex(hex)).toThrow(
    expect.objectContaining({
      reason: 'malformed_protobuf',
      message: expect.stringContaining(problem) as unknown,
    }),
  );
});

test('JSON: numbers may be strings, enums may be names, and null and unknown members are ignored', () => {
  const dataPoints = [
    { timeUnixNano: '1700000000000999999', asInt: 3, asDouble: null, other: 1 },
    { time_unix_nano: 2e6, as_double: '-Infinity' },
  ];
  const sum = { aggregationTemporality: 'AGGREGATION_TEMPORALITY_CUMULATIVE', dataPoints };
  expect(linesOf(translate(decodeJson(metricJson({ sum }))))).toEqual(['m 3 1700000000000', 'm -Infinity 2']);
});

test.each([
  [{ gauge: { dataPoints: [{ asInt: 1.5 }] } }, 'metrics[0].gauge.dataPoints[0].asInt'],
  [{ gauge: { dataPoints: [{ timeUnixNano: '-1' }] } }, 'an unsigned 64-bit integer'],
  [{ gauge: { dataPoints: [{ asDouble: '' }] } }, 'a number'],
  [{ gauge: { dataPoints: [null] } }, 'an object'],
  [{ gauge: { dataPoints: {} } }, 'an array'],
  [{ exponentialHistogram: { dataPoints: [{ positive: { offset: 2 ** 31 } }] } }, 'a 32-bit integer'],
  [{ gauge: {}, sum: {} }, 'either gauge or sum'],
])('the JSON metric %j is refused: %s', (metric, problem) => {
  expect(() => decodeJson(metricJson(metric))).toThrow(problem);
});

test('nesting and the number of items are limited in both encodings', { timeout: 60_000 }, () => {
  let value: AnyValue = {};
  for (let i = 0; i < OTLP_LIMITS.depthMax / 2; i++) value = { arrayValue: { values: [value] } };
  const deep = { resourceMetrics: [{ resource: { attributes: [{ value }] } }] };
  expect(() => decodeProtobuf(toProtobuf(deep))).toThrow('levels of nesting');
  expect(() => decodeJson(toJson(deep))).toThrow('levels of nesting');
  const count = OTLP_LIMITS.itemsMax + 1;
  expect(() => fromHex('0a00'.repeat(count))).toThrow('more than 4000000 fields');
  expect(() => decodeJson(Buffer.from(`{"resourceMetrics":[${'{},'.repeat(count)}{}]}`))).toThrow('4000000');
});
