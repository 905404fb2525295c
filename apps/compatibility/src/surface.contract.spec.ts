import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { BASELINE, CHECKOUT, readSurface } from './surface.ts';

// A deliberate removal also needs an upgrade step in the changelog.
test('every item of the baseline still exists', async () => {
  const baseline = new Set(readFileSync(BASELINE, 'utf8').trimEnd().split('\n'));
  const missing = baseline.difference(new Set(await readSurface(CHECKOUT)));
  expect([...missing], `restore these items, or delete their lines in ${BASELINE}`).toEqual([]);
});
