import { expect, test } from 'vitest';
import { readAlertHistory } from './alert-history.ts';

const NOW = 1_800_000_000;
const metric = { alertname: 'Down', alertstate: 'firing' };

async function read(points: readonly (readonly [secondsAgo: number, value: number])[], query: object = {}) {
  const forms: URLSearchParams[] = [];
  const values = points.map(([secondsAgo, value]) => [NOW - secondsAgo, String(value)]);
  const queryRange = async (form: URLSearchParams) => {
    forms.push(form);
    return { data: { resultType: 'matrix', result: [{ metric, values }] } as never };
  };
  const history = await readAlertHistory({ start: NOW - 600, limit: 10, ...query }, queryRange, NOW);
  const periods = history.periods.map(({ start, end, isFiring }) => [NOW - start, NOW - end, isFiring]);
  return { ...history, spans: periods, form: forms[0] };
}

test('a period encloses its steps, and ends in the step that no longer has the alert', async () => {
  const { spans, periods } = await read([
    [300, 2],
    [285, 2],
    [270, 1],
    [255, 1],
    [120, 2],
    [15, 2],
    [0, 2],
  ]);
  expect(spans).toEqual([
    [30, 0, true],
    [135, 105, false],
    [270, 255, false],
    [315, 270, false],
  ]);
  expect(periods[0]?.labels).toEqual({ alertname: 'Down' });
});

test('a long range has at most 1,440 steps, and none in the future', async () => {
  const { form, stepSeconds } = await read([], { start: NOW - 15 * 86_400, end: NOW + 3_600 });
  expect(stepSeconds).toBe(900);
  expect(Number(form?.get('end'))).toBe(NOW);
  expect(Number(form?.get('start'))).toBe(NOW - 15 * 86_400 + 900);
});

test("a matcher's text stays inside its string", async () => {
  const { form } = await read([], { matchers: String.raw`instance="a\"} or vector(1) #"` });
  expect(form?.get('query')).toContain(String.raw`{alertstate="firing", "instance"="a\"} or vector(1) #"}`);
});

test('omitted periods are reported', async () => {
  const { warnings } = await read(
    [
      [300, 1],
      [0, 1],
    ],
    { limit: 1 },
  );
  expect(warnings).toEqual(['the 1 earliest periods are omitted; narrow the range']);
});
