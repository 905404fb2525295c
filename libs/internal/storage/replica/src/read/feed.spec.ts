import { expect, test } from 'vitest';
import { loadReport } from '../fake.ts';
import { PartitionBench } from '../fake-partition.ts';
import { reportsOf } from '../log/retained-log.ts';
import type { FeedEvent } from './feed.ts';

const SYSTEM = 'ringwatch-system/broker/one';

function hostsOf(event: FeedEvent): readonly string[] {
  if (event.kind === 'applied') return reportsOf(event.entry).map(({ hostId }) => hostId);
  return event.kind === 'reset' ? event.reports.map(({ hostId }) => hostId) : [event.kind];
}

test('events and host counts omit system hosts, also in an entry with other hosts', async () => {
  const bench = new PartitionBench();
  await bench.submit(loadReport(SYSTEM, bench.now - 1));
  await bench.submit(loadReport(SYSTEM, bench.now), loadReport(`web/${SYSTEM}`, bench.now));
  expect(bench.replica.state.hosts.size).toBe(2);
  expect((await bench.collect(1, 5)).map(hostsOf)).toEqual([[`web/${SYSTEM}`]]);
  expect((await bench.collect(0, 5)).map(hostsOf)).toEqual([[`web/${SYSTEM}`]]);
  expect(bench.replica.reader.hostRetention.listedCount).toBe(1);
  await bench.close();
});
