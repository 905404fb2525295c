import { createHook } from 'node:async_hooks';
import { spawnSync } from 'node:child_process';
import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { preferSpeed, releaseMemory, releaseStartMemory } from './v8-memory.ts';

test('startup garbage is collected, and no global gc function remains', async () => {
  const left = new WeakRef({ modules: 1 });
  await setImmediate(); // A WeakRef keeps its target alive for the current tick.
  releaseStartMemory();
  expect(left.deref()).toBeUndefined();
  expect('gc' in globalThis).toBe(false);
});

test('a tick object of a server survives a full collection', async () => {
  const ticks: WeakRef<object>[] = [];
  const hook = createHook({
    init(_id, type, _trigger, resource) {
      if (type === 'TickObject') ticks.push(new WeakRef(resource));
    },
  });
  hook.enable();
  preferSpeed();
  process.nextTick(() => undefined);
  hook.disable();
  await setImmediate();
  releaseMemory();
  expect(ticks.map((tick) => tick.deref() !== undefined)).toEqual([true, false]);
});

test('V8 knows every flag', () => {
  const program = `const tuning = await import('${new URL('v8-memory.ts', import.meta.url).href}');
    for (const tune of Object.values(tuning)) tune();`;
  const { status, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', program]);
  expect({ status, stderr: stderr.toString() }).toEqual({ status: 0, stderr: '' });
});
