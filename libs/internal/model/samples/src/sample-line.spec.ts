import { expect, test } from 'vitest';
import { SampleBatch } from './sample-batch.ts';
import { addSampleLine, isSampleLine, toSampleLines } from './sample-line.ts';

const GOLDEN =
  '{"version":1,"series":"up{instance=\\"web-1:9100\\"}","timestampsMs":[1,2,3,4,5,6],' +
  '"values":[0.1,"NaN","+Inf","-Inf","-0","stale"]}';
const VALUES = [0.1, Number.NaN, Infinity, -Infinity, -0, Number.NaN];
const line = JSON.parse(GOLDEN) as object;

test('a line of version 1 keeps every kind of value', () => {
  const [key, timestamps] = ['up{instance="web-1:9100"}', Float64Array.of(1, 2, 3, 4, 5, 6)];
  const series = {
    key,
    timestamps,
    values: Float64Array.from(VALUES),
    stale: Uint8Array.of(0, 0, 0, 0, 0, 1),
  };
  expect(Array.from(toSampleLines(series), (one) => JSON.stringify(one))).toEqual([GOLDEN]);
  const batch = new SampleBatch();
  expect(addSampleLine(batch, line)).toBe(6);
  expect(batch.hosts).toMatchObject([{ hostId: 'web-1', timesMs: [...timestamps], values: VALUES }]);
  expect(batch.hosts[0]?.stale).toEqual(new Set([5]));
});

test('a long series is split into several lines', () => {
  const timestamps = Float64Array.from({ length: 10_002 }, (_, i) => i);
  const stale = Uint8Array.from(timestamps, (time) => Number(time === 10_001));
  const [first, second] = toSampleLines({ key: 'a', timestamps, values: timestamps, stale });
  expect([first?.values.length, second?.values]).toEqual([10_000, [10_000, 'stale']]);
});

test('a key is made canonical', () => {
  const batch = new SampleBatch();
  addSampleLine(batch, { ...line, series: '{__name__="a", job="j", b=""}' });
  expect([batch.hosts[0]?.hostId, batch.hosts[0]?.keys[0]]).toEqual(['job:j', 'a{job="j"}']);
});

test('reports and other JSON values are not sample lines', () => {
  expect([line, { ...line, hostId: 'a' }, {}, null, 'series'].map(isSampleLine)).toEqual([
    true,
    false,
    false,
    false,
    false,
  ]);
});

test.each([
  [{ version: 2 }, 'upgrade ringwatch'],
  [{ version: undefined }, '"version": 1'],
  [{ series: 'a{' }, 'series key'],
  [{ values: [1] }, 'equal length'],
  [{ timestampsMs: [1, 2.5], values: [1, 1] }, 'timestampsMs[1]'],
  [{ timestampsMs: [1, 2], values: [1, null] }, 'values[1]'],
])('a line with %j adds nothing: %s', (change, problem) => {
  const batch = new SampleBatch();
  expect(() => addSampleLine(batch, { ...line, ...change })).toThrow(problem);
  expect(batch.hosts).toEqual([]);
});
