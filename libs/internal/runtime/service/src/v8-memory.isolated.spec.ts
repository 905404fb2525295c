import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { releaseStartMemory } from './v8-memory.ts';

test('startup garbage is collected, and no global gc function remains', async () => {
  const left = new WeakRef({ modules: 1 });
  await setImmediate(); // A WeakRef keeps its target alive for the current tick.
  releaseStartMemory();
  expect(left.deref()).toBeUndefined();
  expect('gc' in globalThis).toBe(false);
});
