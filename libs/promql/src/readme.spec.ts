import { expect, test } from 'vitest';
import { runReadmeExamples } from '../../../tools/services/index.mjs';

test('the example in the README runs and returns the values that it claims', async () => {
  expect(await runReadmeExamples(new URL('../README.md', import.meta.url))).toBe(3);
});
