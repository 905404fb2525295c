import { silentLogger } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { KeySpaceWatch } from './key-space-watch.ts';

test('only another cluster that still writes causes the warning', async () => {
  const clock = new FakeClock();
  const writers = { own: 1, other: 1 };
  const readWriters = async () => new Map(Object.entries(writers));
  const watch = new KeySpaceWatch({ clusterId: 'own', readWriters, clock, logger: silentLogger });
  await clock.advance(15_000);
  writers.own++;
  await clock.advance(10_000);
  expect(watch.warning).toBeUndefined();
  writers.other++;
  await clock.advance(10_000);
  expect(watch.warning).toContain('another ringwatch system (cluster other)');
  await clock.advance(130_000);
  expect(watch.warning).toBeUndefined();
  watch.stop();
});
