import { FakeClock } from '@ringwatch/kernel/fake';
import { groupSamples, listKeys } from '@ringwatch/samples';
import { expect, test, vi } from 'vitest';
import { ScrapeLoad } from './scrape-load.ts';

test.each([
  { everyMs: 15_000, calls: 0 },
  { everyMs: 1_000, calls: 1 },
])('1,000 samples every $everyMs ms cause $calls calls', async ({ everyMs, calls }) => {
  const clock = new FakeClock();
  const onBusy = vi.fn();
  const load = new ScrapeLoad(clock, onBusy);
  const groups = groupSamples(listKeys(Array.from({ length: 1_000 }, (_, i) => `a${i}`)), 1);
  for (let i = 0; i < 50; i++) {
    load.observe({ groups, metadata: [] });
    await clock.advance(everyMs);
  }
  expect(onBusy).toHaveBeenCalledTimes(calls);
});
