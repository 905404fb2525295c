import { DelayMeter, SlowBrokers } from '@ringwatch/cluster';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { seedList } from '../../../../../tools/services/seeds.mjs';
import { simulateSlowness, SLOW_SCENARIOS } from './simulate-slowness.ts';

afterEach(() => void vi.restoreAllMocks());

describe.each(seedList('SLOW_SEEDS', { quick: 2, full: 30 }))('seed %i', (seed) => {
  test.each(SLOW_SCENARIOS)('work follows progress: %s', (scenario) =>
    expect(simulateSlowness(seed, scenario)).resolves.toBeUndefined(),
  );
});

test('planted bug: slowness is absolute', async () => {
  const { read } = Object.getOwnPropertyDescriptors(DelayMeter.prototype);
  vi.spyOn(DelayMeter.prototype, 'read').mockImplementation(function (this: DelayMeter) {
    return { ...read.value!.call(this), recentMs: 0 };
  });
  await expect(simulateSlowness(1, 'equal-load')).rejects.toThrow('blames the healthy broker');
});

test('planted bug: a broker may lead again as soon as it is fast', async () => {
  vi.spyOn(SlowBrokers.prototype, 'unfit', 'get').mockReturnValue([]);
  await expect(simulateSlowness(1, 'relapse')).rejects.toThrow('the leader returned');
});

test('planted bug: a minority may declare the others hung', async () => {
  const { update } = Object.getOwnPropertyDescriptors(SlowBrokers.prototype);
  vi.spyOn(SlowBrokers.prototype, 'update').mockImplementation(function (this: SlowBrokers, brokers, nowMs) {
    const witness = { silentMs: 0, isOnlyRaftRunning: false, delay: undefined };
    const phantoms = [11, 12, 13, 14, 15].map((node) => [node, witness] as const);
    update.value!.call(this, new Map([...brokers, ...phantoms]), nowMs);
  });
  await expect(simulateSlowness(1, 'blocked-ports')).rejects.toThrow('blames the healthy broker');
});

test("planted bug: a peer's recent freeze excuses a hung broker", async () => {
  const { update } = Object.getOwnPropertyDescriptors(SlowBrokers.prototype);
  vi.spyOn(SlowBrokers.prototype, 'update').mockImplementation(function (this: SlowBrokers, brokers, nowMs) {
    const recentMs = Math.max(...brokers.values().map(({ delay }) => delay?.recentMs ?? 0));
    const alike = brokers
      .entries()
      .map(([node, one]) => [node, { ...one, delay: one.delay && { ...one.delay, recentMs } }] as const);
    update.value!.call(this, new Map(alike), nowMs);
  });
  await expect(simulateSlowness(1, 'hang-after-freeze')).rejects.toThrow('a hung broker still leads');
});
