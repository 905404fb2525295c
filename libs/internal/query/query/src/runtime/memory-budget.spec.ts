import type { Fault } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { MemoryBudget } from './memory-budget.ts';
import { scaleQueryLimits } from './query-limits.ts';

const BUDGET = 6_400;
const MIB = 2 ** 20;
const USERS = {};
const RULES = {};

function open(budget: MemoryBudget, lane = USERS) {
  const controller = new AbortController();
  const refuse = lane === USERS ? (fault: Fault) => controller.abort(fault) : undefined;
  const account = budget.open({ lane, signal: controller.signal, onLead: () => undefined, refuse });
  return { ...account, controller, signal: controller.signal };
}

test('a query counts its results and its largest buffer, until it ends', () => {
  const budget = new MemoryBudget(BUDGET);
  const query = open(budget);
  query.hold(300);
  query.hold(-100);
  for (const bytes of [10, 50, 20]) query.reach(bytes);
  expect(budget.usedBytes).toBe(250);
  query.close();
  query.hold(1);
  expect(budget.usedBytes).toBe(0);
});

test('a large query waits for the leader, but a small query and a rule do not', async () => {
  const budget = new MemoryBudget(BUDGET);
  const [leader, large, small, rule] = [open(budget), open(budget), open(budget), open(budget, RULES)];
  for (const query of [leader, large, rule]) query.hold(1_000);
  small.hold(100);
  expect(leader.pause()).toBeUndefined();
  const wait = large.pause();
  expect(wait).toBeDefined();
  expect(small.pause()).toBeUndefined();
  expect(rule.pause()).toBeUndefined();
  leader.close();
  await wait;
  expect(large.pause()).toBeUndefined();
});

test('a cancellation ends a wait', async () => {
  const budget = new MemoryBudget(BUDGET);
  const [leader, large] = [open(budget), open(budget)];
  for (const query of [leader, large]) query.hold(1_000);
  void leader.pause();
  const wait = large.pause();
  large.controller.abort();
  await expect(wait).resolves.toBeUndefined();
});

test('a full budget refuses the largest other query as retryable, and no rule', () => {
  const budget = new MemoryBudget(BUDGET);
  const [leader, large, medium, rule] = [open(budget), open(budget), open(budget), open(budget, RULES)];
  leader.hold(2_000);
  void leader.pause();
  large.hold(1_500);
  medium.hold(500);
  rule.hold(3_000);
  expect(large.signal.reason).toMatchObject({ code: 'unavailable', reason: 'query_memory_full' });
  expect([leader, medium, rule].filter(({ signal }) => signal.aborted)).toEqual([]);
  expect(budget.usedBytes).toBe(5_500);
});

test('a query that is alone is never refused', () => {
  const query = open(new MemoryBudget(BUDGET));
  query.hold(2 * BUDGET);
  expect(query.pause()).toBeUndefined();
  expect(query.signal.aborted).toBe(false);
});

test.each([1, 2, 3, 4, 5])('random queries stay within the budget, and all end, seed %d', async (seed) => {
  const random = new SeededRandom(seed);
  const budget = new MemoryBudget(BUDGET);
  let peakBytes = 0;
  const run = async (): Promise<boolean> => {
    const query = open(budget);
    const steps = 1 + Math.floor(random.next() * 40);
    const stepBytes = Math.floor((random.next() ** 3 * BUDGET) / steps);
    for (let step = 0; step < steps && !query.signal.aborted; step++) {
      query.hold(stepBytes);
      peakBytes = Math.max(peakBytes, budget.usedBytes);
      await query.pause();
    }
    query.close();
    return !query.signal.aborted;
  };
  expect(await Promise.all(Array.from({ length: 50 }, run))).toContain(true);
  expect(peakBytes).toBeLessThanOrEqual(BUDGET * (1 + 1 / 64));
  expect(budget.usedBytes).toBe(0);
});

test.each([
  { budget: 256, memory: 128, seriesMax: 500_000 },
  { budget: 2_048, memory: 256, seriesMax: 500_000 },
  { budget: 4_096, memory: 512, seriesMax: 1_000_000 },
  { budget: 65_536, memory: 1_024, seriesMax: 2_000_000 },
])('a budget of $budget MiB allows a query $memory MiB', ({ budget, memory, seriesMax }) => {
  expect(scaleQueryLimits(budget * MIB)).toEqual({ memoryBytesMax: memory * MIB, seriesMax });
});
