import { expect, test } from 'vitest';
import { readAlertHistory } from './alert-history.ts';

const NOW = 1_800_000_000;
const metric = { alertname: 'Down', alertstate: 'firing' };

/** Responds as a broker does for an alert with a sample every 15 s of each span, and a marker at its end. */
async function read(spans: readonly (readonly [fromAgo: number, toAgo: number])[], query: object = {}) {
  const forms: URLSearchParams[] = [];
  const queryRange = async (form: URLSearchParams) => {
    forms.push(form);
    const [start = 0, end = 0, step = 0] = ['start', 'end', 'step'].map((name) => Number(form.get(name)));
    const values: [number, string][] = [];
    for (let time = start; time <= end; time += step) {
      const ago = NOW - time;
      const hasSample = ([from, to]: readonly [number, number]) => {
        const latest = from - 15 * Math.floor((from - Math.max(ago, to + 0.5)) / 15);
        return from >= ago && latest < ago + step;
      };
      if (spans.some(([from, to]) => from >= ago && ago > to)) values.push([time, '2']);
      else if (spans.some(hasSample)) values.push([time, '1']);
    }
    return { data: { resultType: 'matrix', result: [{ metric, values }] } as never };
  };
  const history = await readAlertHistory({ start: NOW - 600, limit: 1_000, ...query }, queryRange, NOW);
  const periods = history.periods.map(({ start, end, isFiring }) => [NOW - start, NOW - end, isFiring]);
  return { ...history, spans: periods, form: forms[0], queries: forms.length };
}

const SPANS = [
  [500.5, 455.5],
  [250.5, 235.5],
  [20.5, -100],
] as const;

test.each([600, 86_400])('a range of %i s encloses each period to a second', async (seconds) => {
  const { spans, periods, stepSeconds } = await read(SPANS, { start: NOW - seconds });
  expect(spans).toEqual([
    [21, 0, true],
    [251, 235, false],
    [501, 455, false],
  ]);
  expect(stepSeconds).toBe(1);
  expect(periods[0]?.labels).toEqual({ alertname: 'Down' });
});

test('a short alert of a long range keeps its length', async () => {
  const { spans, stepSeconds } = await read([[9_500.5, 9_455.5]], { start: NOW - 15 * 86_400 });
  expect([spans, stepSeconds]).toEqual([[[9_510, 9_450, false]], 15]);
});

test('the queries for exact times are limited, and the precision says so', async () => {
  const many = Array.from({ length: 100 }, (_, i) => [600 * i + 500.5, 600 * i + 455.5] as const);
  const { spans, stepSeconds, queries } = await read(many, { start: NOW - 86_400 });
  expect([spans[0], spans.at(-1)]).toEqual([
    [501, 455, false],
    [59_940, 59_820, false],
  ]);
  expect([stepSeconds, queries]).toEqual([60, 65]);
});

test('a long range has at most 1,440 steps, and none in the future', async () => {
  const { form } = await read([], { start: NOW - 15 * 86_400, end: NOW + 3_600 });
  expect(form?.get('step')).toBe('900');
  expect(Number(form?.get('end'))).toBe(NOW);
  expect(Number(form?.get('start'))).toBe(NOW - 15 * 86_400 + 900);
});

test("a matcher's text stays inside its string", async () => {
  const { form } = await read([], { matchers: String.raw`instance="a\"} or vector(1) #"` });
  expect(form?.get('query')).toContain(String.raw`{alertstate="firing", "instance"="a\"} or vector(1) #"}`);
});

test('omitted periods are reported', async () => {
  const { warnings } = await read(SPANS, { limit: 2 });
  expect(warnings).toEqual(['the 1 earliest periods are omitted; narrow the range']);
});
