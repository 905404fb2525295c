import { expect, test } from 'vitest';
import type { DataPoint, Metric } from './messages.ts';
import { attributesOf, CUMULATIVE, DELTA, linesOf, requestOf } from './requests.suite.ts';
import { translate } from './translate.ts';

const LABEL = '__temporality__="delta"';
const deltas = (...points: DataPoint[]) => ({
  aggregationTemporality: DELTA,
  dataPoints: points.map((point) => ({ timeUnixNano: 7_000_000n, ...point })),
});
const translateAll = (...metrics: Metric[]) => translate(requestOf(metrics));

test('deltas get the names and the types of their totals, and the temporality label', () => {
  const buckets = { count: 3n, sum: 2, explicitBounds: [1], bucketCounts: [1n, 2n] };
  const request = translateAll(
    { name: 'sent', unit: 'By', sum: { ...deltas({ startTimeUnixNano: 1n, asInt: 5n }), isMonotonic: true } },
    { name: 'open', sum: deltas({ asInt: -2n }) },
    { name: 'h', histogram: deltas(buckets) },
  );
  expect(linesOf(request)).toEqual([
    `sent_bytes_total{${LABEL}} 5 7`,
    `open{${LABEL}} -2 7`,
    `h_sum{${LABEL}} 2 7`,
    `h_count{${LABEL}} 3 7`,
    `h_bucket{${LABEL},le="1"} 1 7`,
    `h_bucket{${LABEL},le="+Inf"} 3 7`,
  ]);
  expect(request.metadata.map(({ type }) => type)).toEqual(['counter', 'gauge', 'histogram']);
});

test('points that share a series and a millisecond are added up, across resources', () => {
  const sum = deltas({ asInt: 1n }, { asInt: 2n, timeUnixNano: 7_999_999n }, { asInt: 4n, timeUnixNano: 0n });
  const { resourceMetrics = [] } = requestOf([{ name: 'm', sum }]);
  const request = translate({ resourceMetrics: [...resourceMetrics, ...resourceMetrics] });
  expect(linesOf(request)).toEqual([`m{${LABEL}} 6 7`, `m{${LABEL}} 8 0`]);
  request.onRefused?.('job:', 0, 1);
  expect(request.countRefusedPoints()).toBe(4);
});

test('exponential deltas of one millisecond are added up at their coarser scale, in any order', () => {
  const fine = { count: 3n, sum: 5, scale: 20, positive: { offset: 2 ** 20 - 1, bucketCounts: [1n, 2n] } };
  const coarse = { count: 5n, sum: 6, scale: 0, zeroCount: 1n, positive: { bucketCounts: [4n] } };
  const marker = { flags: 1 };
  for (const points of [
    [fine, coarse, marker],
    [marker, coarse, fine],
  ])
    expect(linesOf(translateAll({ name: 'e', exponentialHistogram: deltas(...points) }))).toEqual([
      `e{${LABEL},"~part"="0p1"} 5 7`,
      `e{${LABEL},"~part"="0p2"} 2 7`,
      `e{${LABEL},"~part"="zero:1e-128"} 1 7`,
      `e{${LABEL},"~part"="sum"} 11 7`,
      `e{${LABEL},"~part"="layout"} ${4 * 256 + 128 + 64} 7`,
      `e{${LABEL}} 8 7`,
    ]);
});

test('a delta without a recorded value is a staleness marker, unless its millisecond has a value', () => {
  const linesFor = (...points: DataPoint[]) => linesOf(translateAll({ name: 'm', sum: deltas(...points) }));
  expect(linesFor({ flags: 1, asInt: 9n })).toEqual([`m{${LABEL}} stale 7`]);
  expect(linesFor({ flags: 1, asInt: 9n }, { asInt: 2n })).toEqual([`m{${LABEL}} 2 7`]);
  expect(linesFor({ asInt: 2n }, { flags: 1, asInt: 9n })).toEqual([`m{${LABEL}} 2 7`]);
});

test.each([
  [DELTA, 'delta', `m{${LABEL}} 1 0`],
  [DELTA, 'mine', `m{${LABEL},exported___temporality__="mine"} 1 0`],
  [CUMULATIVE, 'delta', 'm{exported___temporality__="delta"} 1 0'],
  [CUMULATIVE, 'mine', 'm{__temporality__="mine"} 1 0'],
])('the temporality %i decides against the attribute "%s"', (aggregationTemporality, value, line) => {
  const metricWith = (attributes: Record<string, string>): Metric => ({
    name: 'm',
    sum: { aggregationTemporality, dataPoints: [{ asInt: 1n, attributes: attributesOf(attributes) }] },
  });
  const attribute = { '..temporality..': value };
  expect(linesOf(translateAll(metricWith(attribute)))).toEqual([line]);
  const promoted = translate(requestOf([metricWith({})], attribute), ['..temporality..']);
  expect(linesOf(promoted)).toEqual([line]);
});
