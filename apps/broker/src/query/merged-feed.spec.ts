import type { Partitions } from '@ringwatch/cluster-node';
import { settle } from '@ringwatch/kernel/fake';
import { packValues, schemaOf } from '@ringwatch/metrics';
import { reportsOf, type FeedEvent } from '@ringwatch/replica';
import { ReplicaBench } from '@ringwatch/replica/fake';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { readMergedFeed } from './merged-feed.ts';

let benches: [ReplicaBench, ReplicaBench, ReplicaBench];
let stop: AbortController;
let feed: AsyncGenerator<FeedEvent>;

function submit(bench: ReplicaBench, hostId: string): Promise<number[]> {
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
  benches = [new ReplicaBench(), new ReplicaBench(), new ReplicaBench()];
  stop = new AbortController();
  const partitions = {
    get replicas() {
      return benches.map(({ replica }) => replica);
    },
  };
  feed = readMergedFeed(partitions as unknown as Partitions, stop.signal);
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

test('a replaced replica resets the whole feed', async () => {
  await readSnapshot();
  const replaced = benches[1];
  benches[1] = new ReplicaBench();
  await submit(benches[1], 'b2');
  await replaced.close();
  expect(await readSnapshot()).toEqual(['a', 'b2']);
});

test('a stopped partition ends the feed with a fault instead of an incomplete snapshot', async () => {
  benches[1].replica.feed.end();
  await expect(readSnapshot()).rejects.toThrow('partition 1 has stopped');
});

test('a cursor from the merged feed does not resume a partition', async () => {
  const { logId } = (await next()) as FeedEvent & { logId: string };
  expect(await benches[0].collect(1, 1, logId)).toMatchObject([{ kind: 'reset' }]);
});
