import { FakeClock, settle } from '@ringwatch/kernel/fake';
import { packValues, schemaOf } from '@ringwatch/metrics';
import { reportsOf, type FeedEvent } from '@ringwatch/replica';
import { PartitionBench } from '@ringwatch/replica/fake';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { soleSource } from './feed-source.suite.ts';
import { readMergedFeed } from './merged-feed.ts';
import type { FeedSource } from './feed/partition-feed.ts';

let benches: [PartitionBench, PartitionBench, PartitionBench];
let stop: AbortController;
let source: FeedSource;
let feed: ReturnType<typeof readMergedFeed>;

function submit(bench: PartitionBench, hostId: string): Promise<number[]> {
  const report = { hostId, timestamp: bench.now, intervalMs: 0, labels: undefined, late: false };
  return bench.submit({ ...report, schema: schemaOf(['load1']), values: packValues([1]) });
}

const next = async (): Promise<FeedEvent> => (await feed.next()).value as FeedEvent;

/** The hosts of the reset events up to the first complete one. */
async function readSnapshot(): Promise<string[]> {
  const event = await next();
  if (event.kind !== 'reset') throw new Error(`expected a reset, got ${event.kind}`);
  return [...event.reports.map(({ hostId }) => hostId), ...(event.complete ? [] : await readSnapshot())];
}

beforeEach(async () => {
  benches = [new PartitionBench(), new PartitionBench(), new PartitionBench()];
  stop = new AbortController();
  source = soleSource(() => benches.map(({ replica }) => replica));
  feed = readMergedFeed(source, stop.signal);
  await submit(benches[0], 'a');
  await submit(benches[1], 'b');
});

afterEach(async () => {
  stop.abort();
  for (const bench of benches) await bench.close();
});

test('one snapshot covers all partitions, and entries follow in turn with a rising index', async () => {
  expect(await readSnapshot()).toEqual(['a', 'b']);
  for (const hostId of ['a1', 'a2', 'a3']) await submit(benches[0], hostId);
  await submit(benches[2], 'c');
  const [hostIds, indexes]: [string[], number[]] = [[], []];
  while (hostIds.length < 4) {
    const event = await next();
    await settle();
    if (event.kind !== 'applied') continue;
    hostIds.push(...reportsOf(event.entry).map(({ hostId }) => hostId));
    indexes.push(event.index);
  }
  expect(hostIds.filter((hostId) => hostId !== 'c')).toEqual(['a1', 'a2', 'a3']);
  expect(hostIds.at(-1)).not.toBe('c');
  expect(indexes).toEqual([...new Set(indexes)].toSorted((x, y) => x - y));
});

test('the replica of an installed snapshot continues the feed', async () => {
  await readSnapshot();
  const replaced = benches[1];
  benches[1] = new PartitionBench();
  for (const hostId of ['b', 'b2']) await submit(benches[1], hostId);
  await replaced.close();
  let event = await next();
  while (event.kind === 'idle') event = await next();
  expect(event.kind === 'applied' && reportsOf(event.entry)).toMatchObject([{ hostId: 'b2' }]);
});

test('a reset omits an unreachable partition, and the whole feed resets when it returns', async () => {
  const [clock, missing] = [new FakeClock(), new Set([1, 2])];
  const feedOf = (partition: number) => (missing.has(partition) ? undefined : source.feedOf(partition));
  feed = readMergedFeed({ ...source, feedOf, servesAll: () => false, clock }, stop.signal);
  expect(await readSnapshot()).toEqual(['a']);
  await submit(benches[0], 'a2');
  expect(await next()).toMatchObject({ kind: 'applied' });
  missing.clear();
  await clock.advance(1_000);
  expect(await readSnapshot()).toEqual(['a', 'a2', 'b']);
});

test('a stopped partition ends the feed with a fault instead of an incomplete snapshot', async () => {
  benches[1].replica.reader.feed.end();
  await expect(readSnapshot()).rejects.toThrow('partition 1 has stopped');
});

test('a cursor from the merged feed does not resume a partition', async () => {
  const { logId } = (await next()) as FeedEvent & { logId: string };
  expect(await benches[0].collect(1, 1, logId)).toMatchObject([{ kind: 'reset' }]);
});
