import { FakeClock, settle } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { importWithBug } from '../../../../../../tools/services/planted-bug.mjs';
import { FROM_RESET, readPartitionFeed, type FeedSource } from './feed/partition-feed.ts';

/** Returns the number of silent replicas, out of five, that the feed tries before it names the partition. */
async function countRelaysUntilNamed(read: typeof readPartitionFeed) {
  const clock = new FakeClock();
  let relays = 0;
  const source: FeedSource = {
    clock,
    partitionCount: 1,
    feedOf: () => undefined,
    servesAll: () => false,
    replicasOf: () => ['a', 'b', 'c', 'd', 'e'].map((id) => ({ id, address: id, isLocal: false })),
    relay: () => {
      relays++;
      return { [Symbol.asyncIterator]: () => ({ next: () => new Promise(() => undefined) }) };
    },
  };
  const first = read(source, 0, FROM_RESET, new AbortController().signal).next();
  await settle();
  await clock.advance(30_000);
  expect(await first).toMatchObject({ value: { kind: 'unreachable' } });
  return relays;
}

test('a partition is named after two silent relays, although more replicas remain', async () => {
  expect(await countRelaysUntilNamed(readPartitionFeed)).toBe(2);
});

test('that check finds a planted bug', async () => {
  const file = 'subscription/feed/partition-feed.ts';
  const planted = await importWithBug<{ readPartitionFeed: typeof readPartitionFeed }>(
    new URL('..', import.meta.url),
    [file, '>= RELAY_GRACE_MS', '< 0'],
    file,
  );
  expect(await countRelaysUntilNamed(planted.readPartitionFeed)).toBe(5);
});
