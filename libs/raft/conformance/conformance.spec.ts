import { env } from 'node:process';
import { expect, test } from 'vitest';
import { runScenario, scenarioFiles, mutatedFile } from './conformance.ts';

const folder = env['RAFT_CONFORMANCE_DIR'] ?? '';
const files = folder === '' ? [] : scenarioFiles(folder);

test.each(files)('$name prints the expected output', (file) => {
  expect(runScenario(file).failure).toBeUndefined();
});

test.each(files)('$name fails with one expected byte changed', (file) => {
  expect(runScenario(mutatedFile(file)).failure).toBeDefined();
});

// Reported as skipped if the variable is unset, so that an empty run is not mistaken for a pass.
test.skipIf(folder === '')('RAFT_CONFORMANCE_DIR contains scenarios', () => {
  expect(files.length).toBeGreaterThan(0);
});
