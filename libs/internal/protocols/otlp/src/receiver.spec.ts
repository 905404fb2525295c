import { Fault } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { DEFAULT_HISTOGRAM_LIMITS } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import type { DataPoint, Metric } from './messages.ts';
import { OtlpReceiver, type OtlpSettings } from './receiver.ts';
import { attributesOf, CUMULATIVE, DELTA, linesOf, requestOf } from './requests.suite.ts';

const DEFAULTS = { countsFromStart: false, keepsAttributes: false };
const FROM_START = { ...DEFAULTS, countsFromStart: true };
const OLDEST_MS = 10;
const SERVICE = { 'service.name': 'shop', 'service.instance.id': 'a' };

function start(options: Omit<OtlpSettings, 'histogramLimits'>) {
  const receiver = new OtlpReceiver({
    clock: new FakeClock(),
    settings: () => ({ histogramLimits: DEFAULT_HISTOGRAM_LIMITS, ...options }),
    acceptsTime: (_, timeMs) => timeMs >= OLDEST_MS,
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

test('a counter gets one zero for each start time, if the setting is on', async () => {
  expect((await start(DEFAULTS).send(counter(20, 30))).lines).toEqual(['c_total 3 30']);
  const { send } = start(FROM_START);
  expect((await send(counter(20, 30))).lines).toEqual(['c_total 0 20', 'c_total 3 30']);
  expect((await send(counter(20, 40))).lines).toEqual(['c_total 3 40']);
  expect((await send(counter(45, 50))).lines).toEqual(['c_total 0 45', 'c_total 3 50']);
});

test('the retry of a failed request has the zero again', async () => {
  const { receiver, send } = start(FROM_START);
  const fail = () => Promise.reject(new Fault('unavailable', 'no leader'));
  await expect(receiver.receive(requestOf([counter(20, 30)]), fail)).rejects.toThrow('no leader');
  expect((await send(counter(20, 30))).lines).toContain('c_total 0 20');
});

test('a first point at its own start time is the base of the later points', async () => {
  const { send } = start(FROM_START);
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
  expect((await start(FROM_START).send(metric)).lines).toEqual([expect.stringMatching(/ 30$/)]);
});

test('histograms and summaries start at zero, apart from quantiles', async () => {
  const { send } = start(FROM_START);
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

test.each([
  ['job', counter(20, 30, { job: 'x' }), 'c_total{exported_job="x",instance="a",job="shop"} 3 30'],
  [
    'instance',
    counter(20, 30, { instance: 'x' }),
    'c_total{exported_instance="x",instance="a",job="shop"} 3 30',
  ],
  ['le', WITH_LE, 'h_bucket{exported_le="x",instance="a",job="shop",le="+Inf"} 0 30'],
])('the response names a replaced attribute "%s", or the setting keeps it', async (name, metric, line) => {
  const { warning } = await start(DEFAULTS).send(metric, SERVICE);
  expect(warning).toMatch(new RegExp(`"${name}" of .* exported_${name} .*otlpKeepReplacedAttributes=true`));
  const kept = await start({ ...DEFAULTS, keepsAttributes: true }).send(metric, SERVICE);
  expect(kept.lines).toContain(line);
  expect(kept.warning).toBeUndefined();
});

test('a kept attribute does not replace another one', async () => {
  const { send } = start({ ...DEFAULTS, keepsAttributes: true });
  const { lines } = await send(counter(20, 30, { job: 'x', exported_job: 'y' }), { 'service.name': 'shop' });
  expect(lines).toEqual(['c_total{exported_exported_job="x",exported_job="y",job="shop"} 3 30']);
});

test('an attribute whose value survives causes no warning', async () => {
  const { send } = start(DEFAULTS);
  expect((await send(counter(20, 30, { job: 'shop' }), SERVICE)).warning).toBeUndefined();
  expect((await send(counter(20, 30, { job: 'x' }))).warning).toBeUndefined();
});

async function alternate(options: Omit<OtlpSettings, 'histogramLimits'>, temporality: number, other = {}) {
  const { send } = start(options);
  await send(counter(20, 30, {}, temporality));
  await send(counter(21, 31, {}, temporality), other);
  return send(counter(20, 40, {}, temporality));
}

test('replicas with equal resources get a warning that names the remedy', async () => {
  const { warning, collision } = await alternate(DEFAULTS, CUMULATIVE);
  expect(warning).toMatch(/same series of c_total .* service\.instance\.id/);
  expect(collision?.metric).toBe('c_total');
});

test('the warning about an up-down counter does not recommend deltas', async () => {
  const { send } = start(DEFAULTS);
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

test('replicas that export deltas get no warning, even if their resources differ', async () => {
  expect((await alternate(DEFAULTS, DELTA)).warning).toBeUndefined();
  expect((await alternate(DEFAULTS, DELTA, { pid: '2' })).warning).toBeUndefined();
});
