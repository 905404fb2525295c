import { expect, test } from 'vitest';
import { findSharedOptions, withoutSharedOptions } from './cli-shared-options.ts';

const PLAIN = 'Options:\n  -w, --wait <time>  wait this long\n';
const WRAPPED =
  'Options:\n  -w, --wait <time>  wait this\n                     long\n  --own              other\n';
const DIFFERENT = 'Options:\n  -w, --wait <time>  wait for the store\n';
const shared = findSharedOptions([DIFFERENT, PLAIN, PLAIN, WRAPPED]);

test('an option is shared if three commands describe it alike, however its lines are wrapped', () => {
  expect([...shared]).toEqual([['-w, --wait <time>', 'wait this long']]);
});

test('a help text names its shared options, and keeps its own', () => {
  expect(withoutSharedOptions(PLAIN, shared, 110)).toBe('Shared options: --wait\n');
  expect(withoutSharedOptions(WRAPPED, shared, 110)).toBe(
    'Options:\n  --own              other\n\nShared options: --wait\n',
  );
});

test('an option with the flags of a shared option keeps a different description', () => {
  expect(withoutSharedOptions(DIFFERENT, shared, 110)).toBe(DIFFERENT);
});
