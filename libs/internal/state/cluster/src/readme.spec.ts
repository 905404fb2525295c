import { expect, test } from 'vitest';
import { runReadmeExamples } from '../../../../../tools/services/index.mjs';

test('the README examples run and return the values that they claim', async () => {
  expect(await runReadmeExamples(new URL('../README.md', import.meta.url))).toBe(2);
});
