import { expect, test } from 'vitest';
import { runReadmeExamples } from '../../../tools/services/index.mjs';

test('the key example in the README runs and returns the values that it claims', async () => {
  expect(await runReadmeExamples(new URL('../README.md', import.meta.url), { only: [0] })).toBe(4);
});
