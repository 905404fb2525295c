import { totalmem } from 'node:os';
import { expect, onTestFinished, test, vi } from 'vitest';
import { readMemoryLimit } from './memory-limit.ts';

test.each([
  [2 ** 28, 2 ** 28],
  [0, totalmem()],
  [2 ** 64, totalmem()],
])('a container limit of %d is applied if it is below the memory of the machine', (limit, expected) => {
  const spy = vi.spyOn(process, 'constrainedMemory').mockReturnValue(limit);
  onTestFinished(() => spy.mockRestore());
  expect(readMemoryLimit()).toBe(expected);
});
