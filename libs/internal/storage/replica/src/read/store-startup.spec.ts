import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { MemoryTarget } from '../fake.ts';
import type { FlushMark } from '../ports.ts';
import { StoreStartup } from './store-startup.ts';
import type { History, TargetInfo } from '../target.ts';

const MARK: FlushMark = { identity: { server: 'first', data: 'first' }, flushed: 0, believed: 0 };

/** Returns how long two consecutive queries wait, in steps of 100 ms. */
async function waitsOf(historyAt: (elapsedMs: () => number) => History<TargetInfo>): Promise<number[]> {
  const clock = new FakeClock();
  const startMs = clock.monotonicMs();
  const startup = new StoreStartup(clock);
  const history = historyAt(() => clock.monotonicMs() - startMs);
  const waits: number[] = [];
  for (let query = 0; query < 2; query++) {
    const fromMs = clock.monotonicMs();
    void startup.wait([history]).then(() => waits.push(Math.round((clock.monotonicMs() - fromMs) / 100)));
    await clock.advance(5_000);
  }
  return waits;
}

test('the first query waits until the watermark of the store is known', async () => {
  const target = new MemoryTarget();
  const waits = await waitsOf((elapsedMs) => ({
    target,
    mark: () => (elapsedMs() < 300 ? undefined : MARK),
  }));
  expect(waits).toEqual([3, 0]);
});

test('the wait is limited if the store is replaced or does not respond', async () => {
  const replaced = Object.assign(new MemoryTarget(), { data: 'second' });
  const frozen = Object.assign(new MemoryTarget(), { identity: () => new Promise<never>(() => undefined) });
  for (const target of [replaced, frozen])
    expect(await waitsOf(() => ({ target, mark: () => MARK }))).toEqual([20, 0]);
});

test('no query waits for a store that fails', async () => {
  const target = Object.assign(new MemoryTarget(), { isFailing: true });
  expect(await waitsOf(() => ({ target, mark: () => undefined }))).toEqual([0, 0]);
});
