// @module-tag chromium
// @module-tag prometheus
// @module-tag node-exporter
// @module-tag oldest-node
import { expect, test } from 'vitest';
import { rulesNote } from './host-rules.ts';
import { SHORT } from './plan.ts';
import { runTrial } from './run-trial.ts';

test(`the installed package passes the short reference trial, with ${rulesNote}`, async ({ signal }) => {
  const problems = await runTrial(SHORT, signal);
  expect(problems, problems.join('; ')).toEqual([]);
});
