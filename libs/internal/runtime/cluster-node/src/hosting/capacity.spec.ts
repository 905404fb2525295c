import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { Capacity, type CapacitySources } from './capacity.ts';

function open(sources: Partial<CapacitySources> = {}) {
  const clock = new FakeClock();
  const capacity = new Capacity({
    clock,
    storeNeed: () => undefined,
    diskNeed: () => undefined,
    redis: () => [],
    log: { bytesMax: () => 1_000, retainedMs: 100, bytesPerMs: () => 1 },
    head: { bytesMax: () => 1_000, usage: () => ({ bytes: 300, seconds: 7_800 }) },
    series: () => ({ usedBytes: 10, budgetBytes: 100 }),
    busyMs: () => 0,
    ...sources,
  });
  const usedOf = (name: string) => capacity.read().find(({ limit }) => limit === name)?.used;
  return { clock, capacity, usedOf };
}

test('the most used limit is first, and a log may fill only half of its limit', () => {
  expect(open({ storeNeed: () => 2.5 }).capacity.read()).toEqual([
    { limit: 'store', used: 2.5 },
    { limit: 'head', used: 0.3 },
    { limit: 'log', used: 0.2 },
    { limit: 'series', used: 0.1 },
  ]);
});

test('a shortened head exceeds its limit, and a disabled head has none', () => {
  const headOf = (bytesMax: number, bytes: number, seconds: number) =>
    open({ head: { bytesMax: () => bytesMax, usage: () => ({ bytes, seconds }) } }).usedOf('head');
  expect([headOf(1_000, 900, 1_800), headOf(1_000, 0, 0), headOf(0, 0, 0)]).toEqual([4, 0, undefined]);
});

test("the main thread's load is known after a minute, and follows each further minute", async () => {
  let busyMs = 9_000;
  const { clock, usedOf } = open({ busyMs: () => busyMs });
  const readings = [];
  for (const stepMs of [3_000, 3_000, 24_000, 24_000]) {
    busyMs += stepMs;
    await clock.advance(30_000);
    readings.push(usedOf('cpu'));
  }
  expect(readings).toEqual([undefined, 0.1, 0.1, 0.8]);
});
