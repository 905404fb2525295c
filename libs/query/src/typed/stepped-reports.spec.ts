import { MetricSelection, toPlain, type Report } from '@ringwatch/metrics';
import type { Missing } from '@ringwatch/replica';
import { loadReport } from '@ringwatch/replica/fake';
import { expect, test } from 'vitest';
import { steppedReports, type SteppedRange, type SteppedSource } from './stepped-reports.ts';

const LACK: Missing = { what: 'history', why: 'the store is slow' };
const ASKED: SteppedRange = {
  hostId: 'a',
  start: 0,
  end: 600,
  steps: { seconds: 60, aggregations: [] },
  select: new MetricSelection([]),
  limit: 100,
};
/** One each second, with its number as load. */
const reports = Array.from({ length: 600 }, (_, i) => loadReport('a', i, i));

/** Answers in pages of 70, each of which lacks something. */
const query: SteppedSource['query'] = {
  range: async (_hostId, start, end) => {
    const found = reports.filter(({ timestamp }) => timestamp >= start && timestamp < end);
    const missing = [{ ...LACK, from: start, to: start + 70 }];
    return { reports: found.slice(0, 70), nextStart: found[70]?.timestamp, missing, stalenessMs: start };
  },
};

/** No hour is known. */
const hours: SteppedSource['hours'] = {
  spans: async (_hostId, start, end) => [{ start, end, hours: undefined }],
};
const source = { query, hours };

function loads(steps: readonly Report[]): unknown[] {
  return steps.map((step) => [step.timestamp, toPlain(step).metrics['load1']]);
}

test('a step is whole, however many pages its reports came in', async () => {
  const answer = await steppedReports(source, { ...ASKED, start: 30, end: 200 });
  expect(loads(answer.reports)).toEqual([
    [0, 44.5],
    [60, 89.5],
    [120, 149.5],
    [180, 189.5],
  ]);
  expect(answer).toMatchObject({ missing: [{ ...LACK, from: 30, to: 240 }], stalenessMs: 170 });
});

test('an increase counts on over the pages of an answer', async () => {
  const steps = { seconds: 60, aggregations: [{ metric: '', function: 'increase' }] };
  const first = await steppedReports(source, { ...ASKED, steps, limit: 2 });
  const rest = await steppedReports(source, { ...ASKED, steps, start: first.nextStart as number });
  const whole = await steppedReports(source, { ...ASKED, steps });
  expect([...first.reports, ...rest.reports]).toEqual(whole.reports);
});

test('each metric comes to what was asked for, by its name or for all', async () => {
  const aggregations = [
    { metric: '', function: 'min' },
    { metric: 'load1', function: 'max' },
  ];
  const steps = { seconds: 300, aggregations };
  const { reports: found } = await steppedReports(source, { ...ASKED, steps });
  expect(loads(found)).toEqual([
    [0, 299],
    [300, 599],
  ]);
});

test('beyond the limit an answer says where to go on', async () => {
  const { reports: found, nextStart } = await steppedReports(source, { ...ASKED, limit: 3 });
  expect([found.length, nextStart]).toEqual([3, 180]);
});

test.each([
  ['step_invalid', { seconds: 0.5, aggregations: [] }],
  ['step_invalid', { seconds: Number.NaN, aggregations: [] }],
  ['aggregation_unknown', { seconds: 60, aggregations: [{ metric: '', function: 'p99' }] }],
])('%s', async (reason, steps) => {
  await expect(steppedReports(source, { ...ASKED, steps })).rejects.toMatchObject({ reason });
});

test('more steps than a chart can show are refused, with a step that will do', async () => {
  const asked = { ...ASKED, end: 15 * 86_400, steps: { seconds: 10, aggregations: [] } };
  await expect(steppedReports(source, asked)).rejects.toMatchObject({
    reason: 'too_many_steps',
    detail: expect.stringContaining('118 s'),
  });
});
