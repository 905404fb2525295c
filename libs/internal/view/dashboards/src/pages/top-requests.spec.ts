import { expect, test } from 'vitest';
import { historyStep, planTop, rankingRequests, type TopFunction, type TopPlan } from './top-requests.ts';

const END = 1_800_000_017;
const DAY = { start: END - 86_400, end: END };

function planOf(reducer: TopFunction, step = historyStep(DAY)): TopPlan {
  const source = { kind: 'measure', text: 'cpu' } as const;
  return planTop({ source, function: reducer, order: 'top', labels: [] }, step);
}

function rangeOf(request: string): number[] {
  const { searchParams } = new URL(request, 'http://gateway');
  return ['start', 'end'].map((name) => Number(searchParams.get(name)));
}

test('the rankings of a day have whole minutes as their range and windows', () => {
  const { current, earlier } = rankingRequests(planOf('avg'), 10, DAY);
  expect(rangeOf(current)).toEqual([1_799_913_600, 1_800_000_000]);
  expect(rangeOf(earlier)).toEqual([1_799_906_400, 1_799_992_800]);
  expect(new Set(decodeURIComponent(current).match(/\[\d+s\]/g))).toEqual(new Set(['[900s]']));
});

test('an hour, and a ranking by the last value, end at the given second', () => {
  const hour = { start: END - 3_600, end: END };
  expect(rangeOf(rankingRequests(planOf('avg', 30), 10, hour).current)).toEqual([hour.start, END]);
  expect(rangeOf(rankingRequests(planOf('last'), 10, DAY).current)).toEqual([DAY.start, END]);
});

test('the rate of an expression has two values in its range', () => {
  expect(planOf('rate').history({ operator: '=~', pattern: 'a' })).toContain('[1800s:900s]');
});
