import { Fault } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { DEFAULT_HISTOGRAM_LIMITS, type SampleLine } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import type { DataPoint, Metric } from './messages.ts';
import { OtlpReceiver } from './receiver.ts';
import { attributesOf, CUMULATIVE, DELTA, linesOf, requestOf } from './requests.suite.ts';

const OLDEST_MS = 10;
const SERVICE = { 'service.name': 'shop', 'service.instance.id': 'a' };

function start(stored: readonly SampleLine[] = []) {
  const receiver = new OtlpReceiver({
    clock: new FakeClock(),
    settings: () => ({ histogramLimits: DEFAULT_HISTOGRAM_LIMITS }),
    acceptsTime: (_, timeMs) => timeMs >= OLDEST_MS,
    readSamples: () => Promise.resolve(stored),
    readValues: () => Promise.resolve([]),
  });
  const send = async (metric: Metric, resource: Record<string, string> = {}) => {
    let lines: string[] = [];
    const { response, collision } = await receiver.receive(requestOf([metric], resource), (request) => {
      lines = linesOf(request);
      return Promise.resolve({ written: lines.length, refused: 0 });
    });
    return { lines, collision, warning: response.partialSuccess?.errorMessage };
  };
  return { receiver, send };
}

function dataOf(startMs: number, timeMs: number, point: DataPoint, aggregationTemporality = CUMULATIVE) {
  const times = { startTimeUnixNano: BigInt(startMs * 1e6), timeUnixNano: BigInt(timeMs * 1e6) };
  return { aggregationTemporality, isMonotonic: true, dataPoints: [{ ...times, ...point }] };
}

function counter(startMs: number, timeMs: number, attributes = {}, temporality = CUMULATIVE): Metric {
  const point = { asInt: 3n, attributes: attributesOf(attributes) };
  return { name: 'c', sum: dataOf(startMs, timeMs, point, temporality) };
}

test('a counter gets one zero for each start time', async () => {
  const { send } = start();
  expect((await send(counter(20, 30))).lines).toEqual(['c_total 0 20', 'c_total 3 30']);
  expect((await send(counter(20, 40))).lines).toEqual(['c_total 3 40']);
  expect((await send(counter(45, 50))).lines).toEqual(['c_total 0 45', 'c_total 3 50']);
});

test.each([
  [19, ['c_total 0 20', 'c_total 3 30']],
  [25, ['c_total 3 30']],
  [30, ['c_total 0 20', 'c_total 3 30']],
])('a stored sample at %i omits the zero only if it lies between start and point', async (timeMs, lines) => {
  const { send } = start([{ version: 1, series: 'c_total', timestampsMs: [timeMs], values: [1_000] }]);
  expect((await send(counter(20, 30))).lines).toEqual(lines);
});

test('the retry of a failed request has the zero again', async () => {
  const { receiver, send } = start();
  const fail = () => Promise.reject(new Fault('unavailable', 'no leader'));
  await expect(receiver.receive(requestOf([counter(20, 30)]), fail)).rejects.toThrow('no leader');
  expect((await send(counter(20, 30))).lines).toContain('c_total 0 20');
});

test('a first point at its own start time is the base of the later points', async () => {
  const { send } = start();
  expect((await send(counter(20, 20))).lines).toEqual(['c_total 3 20']);
  expect((await send(counter(20, 30))).lines).toEqual(['c_total 3 30']);
});

test.each<[string, Metric]>([
  ['an unknown start', counter(0, 30)],
  ['a start before the accepted past', counter(OLDEST_MS - 1, 30)],
  ['a start after the point', counter(40, 30)],
  ['a delta', counter(20, 30, {}, DELTA)],
  ['a gauge', { name: 'g', gauge: dataOf(20, 30, { asInt: 1n }) }],
  ['a sum that may fall', { name: 's', sum: { ...dataOf(20, 30, { asInt: 1n }), isMonotonic: false } }],
  ['a staleness marker', { name: 's', sum: dataOf(20, 30, { flags: 1 }) }],
])('no zero is written for %s', async (_, metric) => {
  expect((await start().send(metric)).lines).toEqual([expect.stringMatching(/ 30$/)]);
});

test('histograms and summaries start at zero, apart from quantiles', async () => {
  const { send } = start();
  const zerosOf = async (metric: Metric) => (await send(metric)).lines.filter((line) => line.endsWith(' 20'));
  const totals = { count: 2n, sum: 3 };
  const histogram = dataOf(20, 30, { ...totals, explicitBounds: [1], bucketCounts: [1n, 1n] });
  expect(await zerosOf({ name: 'h', histogram })).toEqual([
    'h_sum 0 20',
    'h_count 0 20',
    'h_bucket{le="1"} 0 20',
    'h_bucket{le="+Inf"} 0 20',
  ]);
  const summary = dataOf(20, 30, { ...totals, quantileValues: [{ value: 1 }] });
  expect(await zerosOf({ name: 's', summary })).toEqual(['s_sum 0 20', 's_count 0 20']);
  const exponentialHistogram = dataOf(20, 30, { ...totals, positive: { bucketCounts: [2n] } });
  expect(await zerosOf({ name: 'e', exponentialHistogram })).toEqual([
    'e{"~part"="sum"} 0 20',
    `e{"~part"="layout"} ${256 + 64 + 3} 20`,
    'e 0 20',
  ]);
});

const WITH_LE: Metric = { name: 'h', histogram: dataOf(20, 30, { attributes: attributesOf({ le: 'x' }) }) };
const WITH_QUANTILE: Metric = {
  name: 's',
  summary: dataOf(20, 30, { attributes: attributesOf({ quantile: 'x' }) }),
};

test.each([
  ['job', counter(20, 30, { job: 'x' }), 'c_total{exported_job="x",instance="a",job="shop"} 3 30'],
  [
    'instance',
    counter(20, 30, { instance: 'x' }),
    'c_total{exported_instance="x",instance="a",job="shop"} 3 30',
  ],
  ['quantile', WITH_QUANTILE, 's_count{exported_quantile="x",instance="a",job="shop"} 0 30'],
  ['le', WITH_LE, 'h_bucket{exported_le="x",instance="a",job="shop",le="+Inf"} 0 30'],
])('the attribute "%s" is kept beside the label of its name', async (_, metric, line) => {
  const kept = await start().send(metric, SERVICE);
  expect(kept.lines).toContain(line);
  expect(kept.warning).toBeUndefined();
});

test('a kept attribute does not replace another one', async () => {
  const { send } = start();
  const { lines } = await send(counter(20, 30, { job: 'x', exported_job: 'y' }), { 'service.name': 'shop' });
  expect(lines).toContain('c_total{exported_exported_job="x",exported_job="y",job="shop"} 3 30');
});

test('an attribute whose value survives keeps its name', async () => {
  const { send } = start();
  expect((await send(counter(0, 30, { job: 'shop' }), SERVICE)).lines).toEqual([
    'c_total{instance="a",job="shop"} 3 30',
  ]);
  expect((await send(counter(0, 30, { job: 'x' }))).lines).toEqual(['c_total{job="x"} 3 30']);
});

async function alternate(temporality: number, other = {}) {
  const { send } = start();
  await send(counter(20, 30, {}, temporality));
  await send(counter(21, 31, {}, temporality), other);
  return send(counter(20, 40, {}, temporality));
}

test('replicas with equal resources get a warning that names the remedy', async () => {
  const { warning, collision } = await alternate(CUMULATIVE);
  expect(warning).toMatch(/same series of c_total .* service\.instance\.id/);
  expect(collision?.metric).toBe('c_total');
});

test('the warning about an up-down counter does not recommend deltas', async () => {
  const { send } = start();
  const active = (startMs: number, timeMs: number): Metric => ({
    name: 'active',
    sum: { ...dataOf(startMs, timeMs, { asInt: 3n }), isMonotonic: false },
  });
  await send(active(20, 30));
  await send(active(21, 31));
  const { warning } = await send(active(20, 40));
  expect(warning).toMatch(/same series of active .* service\.instance\.id/);
  expect(warning).not.toContain('delta');
});

test('replicas that export deltas, or whose resources differ, get no warning', async () => {
  expect((await alternate(DELTA)).warning).toBeUndefined();
  expect((await alternate(CUMULATIVE, { pid: '2' })).warning).toBeUndefined();
});

/** Sends one request per source, a second apart, and returns the warnings. */
async function sendInTurns(metricAt: (timeMs: number) => Metric, turns: string, differs: 'pod' | 'scope') {
  const { receiver } = start();
  const warnings: (string | undefined)[] = [];
  for (const [i, name] of turns.split('').entries()) {
    const resource = { attributes: attributesOf(differs === 'pod' ? { ...SERVICE, pod: name } : SERVICE) };
    const scope = differs === 'scope' ? { name } : {};
    const scopeMetrics = [{ scope, metrics: [metricAt(1_000 * (i + 1))] }];
    const { response, collision } = await receiver.receive(
      { resourceMetrics: [{ resource, scopeMetrics }] },
      () => Promise.resolve({ written: 1, refused: 0 }),
    );
    expect(response.partialSuccess?.errorMessage).toBe(collision?.detail);
    warnings.push(collision?.detail);
  }
  return warnings;
}

const gaugeAt = (timeMs: number): Metric => ({ name: 'g', gauge: dataOf(0, timeMs, { asInt: 1n }) });

test.each<[string, 'pod' | 'scope', (timeMs: number) => Metric]>([
  ['gauges', 'pod', gaugeAt],
  ['gauges', 'scope', gaugeAt],
  ['counters with one start time', 'pod', (timeMs) => counter(20, timeMs)],
  ['counters with one start time', 'scope', (timeMs) => counter(20, timeMs)],
  ['counters without a start time', 'pod', (timeMs) => counter(0, timeMs)],
  ['deltas', 'pod', (timeMs) => counter(timeMs - 500, timeMs, {}, DELTA)],
])(
  '%s of one instance id collide if another %s takes turns, but not if it takes over',
  async (_, differs, metricAt) => {
    const warning = expect.stringContaining('promoteResourceAttributes');
    expect(await sendInTurns(metricAt, 'abab', differs)).toEqual([undefined, undefined, warning, warning]);
    expect(new Set(await sendInTurns(metricAt, 'aabb', differs))).toEqual(new Set([undefined]));
  },
);
