import { expect, test } from 'vitest';
import { runReadmeExamples } from '../../../../../tools/services/index.mjs';

test('the README examples run and return the values that they claim', async () => {
  // The examples run inside the test process, so they must neither read its arguments nor end it.
  const options = "argv: ['--http-port', '0', '--log-level', 'silent'], env: {}, exit: () => undefined";
  const replace = { ', schema });': `, schema, ${options} });` };
  expect(await runReadmeExamples(new URL('../README.md', import.meta.url), { replace })).toBe(2);
}, 30_000);
