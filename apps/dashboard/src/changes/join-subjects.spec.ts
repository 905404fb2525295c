import { expect, test } from 'vitest';
import { joinSubjects } from './join-subjects.ts';

const LOAD = { hosts: ['web-1'], queries: ['load1', 'up'] };
const MEMORY = { hosts: ['web-1'], queries: ['up', 'memory'] };
const LOADING = { hosts: [], queries: [] };

test('the charts of a page give the same subject in any order', () => {
  const joined = { hosts: ['web-1'], queries: ['up', 'load1', 'memory'] };
  expect(joinSubjects([LOAD, MEMORY, LOADING])).toEqual(joined);
  expect(joinSubjects([LOADING, MEMORY, LOAD])).toEqual(joined);
});

test('a chart of the whole fleet is not narrowed to the host of another chart', () => {
  expect(joinSubjects([LOAD, { hosts: [], queries: ['sum(up)'] }]).hosts).toEqual([]);
});

test.each([
  [10, 25],
  [2_500, 2],
])('of many queries with %d characters, %d remain', (length, count) => {
  const queries = Array.from({ length: 99 }, (_, i) => `m${i}`.padEnd(length, '_'));
  expect(joinSubjects([{ hosts: [], queries }]).queries).toHaveLength(count);
});
