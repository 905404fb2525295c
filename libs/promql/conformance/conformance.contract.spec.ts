import { describe, expect, test } from 'vitest';
import { runScript } from './run-script.ts';
import { scriptFiles } from './script-files.ts';

const files = scriptFiles();

describe("Prometheus' test scripts in PROMQL_CONFORMANCE_DIR", () => {
  // Without the variable, this test makes the suite count as skipped.
  test.runIf(process.env['PROMQL_CONFORMANCE_DIR'])('the folder contains scripts', () => {
    expect(files.length).toBeGreaterThan(0);
  });

  test.each(files)('no case of $name fails', async ({ text }) => {
    const outcomes = await runScript(text);
    expect(outcomes.length).toBeGreaterThan(0);
    expect(outcomes.filter(({ status }) => status === 'failed')).toEqual([]);
  });
});
