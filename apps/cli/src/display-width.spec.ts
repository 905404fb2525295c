import { expect, test } from 'vitest';
import { table } from './cluster-view.ts';

test('a table aligns the columns after wide and combining characters', () => {
  const rows = [
    ['GROUP', 'STATE'],
    ['主机组', 'on'],
    ['cafe\u0301', 'on'],
  ];
  expect(table(rows)).toBe('GROUP   STATE\n主机组  on\ncafe\u0301    on\n');
});
