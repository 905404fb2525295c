import { expect, test } from 'vitest';
import { compileFilter } from './filter.ts';

const KEYS = ['disk_used', 'disk_used{mount="/"}', '{"disk.used"}', '{"disk.used",mount="/"}'];
const DOTTED = KEYS.slice(2);

test.each([
  ['a name selects all series of its metric', { names: ['disk.used'] }, DOTTED],
  ['a legacy name selects all series of its metric', { names: ['disk_used'] }, KEYS.slice(0, 2)],
  ['a series key selects one series', { series: ['{"disk.used"}'] }, ['{"disk.used"}']],
  ['a series key need not be canonical', { series: ['disk.used{ job="" }'] }, ['{"disk.used"}']],
  ['a pattern matches the unquoted name', { globs: ['disk.*'] }, DOTTED],
  ['a pattern can match labels', { globs: ['disk.*{mount="/"*'] }, ['{"disk.used",mount="/"}']],
  ['a pattern without a star selects one series', { globs: ['disk.used'] }, ['{"disk.used"}']],
  ['a pattern also matches the quoted form', { globs: ['{"disk.*'] }, DOTTED],
])('%s', (_title, metrics, matched) => {
  const { matchesSeries } = compileFilter({ metrics });
  expect(KEYS.filter(matchesSeries)).toEqual(matched);
});
