import type { History } from '@ringwatch/replica';
import { expect, test, vi } from 'vitest';
import { DAY, minutely, TypedBench } from '../../consumers/typed/typed-bench.suite.ts';
import { ask, reportOf } from '../../query-bench.suite.ts';

test('a listing has the expired series of a host whose route has changed', async () => {
  const bench = new TypedBench();
  const origin = bench.hourAgo(20 * 24);
  bench.retentionSeconds = 30 * DAY;
  await bench.store(minutely('a', origin, 120, (minute) => ({ former: minute })));
  await bench.store([reportOf('a', bench.now, { current: 1 })]);
  bench.expire(origin + DAY);
  bench.retentionSeconds = 15 * DAY;
  const { targets } = bench.benchOf('a').replica;
  const [former] = targets.historiesOf('a') as [History];
  const current = { ...former, target: { ...former.target, summaries: undefined } };
  vi.spyOn(targets, 'historiesOf').mockReturnValue([former, current]);
  const range = { startMs: origin * 1_000, endMs: (origin + DAY) * 1_000 };
  const { data } = await ask(bench.thread(), { kind: 'label_values', name: '__name__', ...range });
  expect(data).toContain('former');
});
