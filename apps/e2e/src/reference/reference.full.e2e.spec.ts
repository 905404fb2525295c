// @module-tag chromium
// @module-tag prometheus
// @module-tag node-exporter
import { assert, test } from 'vitest';
import { rulesNote } from './host-rules.ts';
import { SHORT } from './plan.ts';
import { runTrial } from './run-trial.ts';

/** The trial waits up to a minute for the alerts of its synthetic machines. */
const TIMEOUT_MS = 240_000;

test(
  `the installed package passes the short reference trial, with ${rulesNote}`,
  async ({ signal }) => {
    const problems = await runTrial(SHORT, signal);
    // The message of a failed matcher would abbreviate the problems.
    assert(problems.length === 0, problems.join('; '));
  },
  TIMEOUT_MS,
);
