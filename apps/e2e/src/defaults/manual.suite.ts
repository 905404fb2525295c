/** The guides whose examples only send and query data. The subject `manual` runs the other pages. */
import { expect, test } from 'vitest';
import { pageOptionsFor } from '../manual/launched-options.ts';
import { runPage } from '../manual/run-page.ts';
import { sharedSystem } from './default-system.ts';

test.each([
  ['guides/sending-data.md', 3],
  ['guides/queries.md', 6],
  ['guides/promql.md', 1],
])('the examples of %s succeed and print the documented output', async (page, outputs) => {
  const options = pageOptionsFor(await sharedSystem());
  expect(await runPage(page, options)).toBeGreaterThanOrEqual(outputs);
});
