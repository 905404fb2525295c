import { describe, expect, test } from 'vitest';
import { runScript } from './run-script.ts';
import { scriptFiles } from './script-files.ts';

const files = scriptFiles();

describe.runIf(files.length > 0)("Prometheus' test scripts in PROMQL_CONFORMANCE_DIR", () => {
  test.each(files)('no case of $name fails', async ({ text }) => {
    const outcomes = await runScript(text);
    expect(outcomes.length).toBeGreaterThan(0);
    expect(outcomes.filter(({ status }) => status === 'failed')).toEqual([]);
  });
});
