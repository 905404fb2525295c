import { expect, test } from 'vitest';
import { ReplicaBench } from '../fake.ts';
import { Flusher } from './flusher.ts';
import { HourQuery, RecentQuery } from './queries.ts';

test('the parts of a released replica are instances of the released classes', async () => {
  const bench = new ReplicaBench({});
  expect(bench.replica.flusher).toBeInstanceOf(Flusher);
  expect(bench.replica.query).toBeInstanceOf(RecentQuery);
  expect(bench.replica.hours).toBeInstanceOf(HourQuery);
  await bench.close();
});
