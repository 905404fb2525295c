import { sleep } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { importWithBug } from '../../../../../../tools/services/planted-bug.mjs';
import { IDLE } from './feed-messages.ts';
import { soleSource } from './feed-source.suite.ts';
import { FROM_RESET, readPartitionFeed, type FeedSource } from './feed/partition-feed.ts';
import { RelayPool, type RelayConnection } from './relay-pool.ts';

interface Scenario {
  /** When the first connection starts to drop all messages. */
  readonly deadFromMs?: number;
  readonly consumerMs?: number;
  readonly Pool?: typeof RelayPool;
}

/** Relays three partitions from one peer for 30 s. */
async function simulate({
  deadFromMs = Infinity,
  consumerMs = 0,
  Pool = RelayPool,
}: Scenario): Promise<object> {
  const clock = new FakeClock();
  const stop = new AbortController();
  const outcome = { opened: 0, closed: 0, lastKind: '' };
  const connect = (): RelayConnection => {
    outcome.opened++;
    const aliveUntilMs = outcome.opened === 1 ? deadFromMs : Infinity;
    return {
      async *relay(_request, signal) {
        while (!signal.aborted) {
          if (clock.monotonicMs() < aliveUntilMs) yield IDLE;
          await sleep(clock, 1_000, signal);
        }
      },
      close: () => {
        outcome.closed++;
      },
    };
  };
  const pool = new Pool(connect, clock);
  const source: FeedSource = {
    ...soleSource(() => []),
    servesAll: () => false,
    replicasOf: () => [{ id: 'b', address: 'b:1', isLocal: false }],
    relay: (address, cursor, signal) => pool.relay(address, { cursor }, signal),
    clock,
  };
  const feeds = [0, 1, 2].map(async (partition) => {
    for await (const { kind } of readPartitionFeed(source, partition, FROM_RESET, stop.signal)) {
      outcome.lastKind = kind;
      await sleep(clock, consumerMs, stop.signal);
    }
  });
  await clock.advance(30_000);
  stop.abort();
  await Promise.all([...feeds, clock.advance(10_000)]);
  return outcome;
}

test('relays share one new connection after a firewall has forgotten theirs', async () => {
  expect(await simulate({ deadFromMs: 25_000 })).toEqual({ opened: 2, closed: 2, lastKind: 'idle' });
});

test('slow subscribers keep their connection', async () => {
  expect(await simulate({ consumerMs: 8_000 })).toEqual({ opened: 1, closed: 1, lastKind: 'idle' });
});

test('a planted bug that keeps a silent connection leaves the partitions unreachable', async () => {
  const bug = [
    'subscription/relay-pool.ts',
    'SILENCE_MAX_MS, () => this.retire()',
    'SILENCE_MAX_MS, () => {}',
  ] as const;
  const planted = await importWithBug<{ RelayPool: typeof RelayPool }>(
    new URL('..', import.meta.url),
    bug,
    bug[0],
  );
  expect(await simulate({ deadFromMs: 5_000, Pool: planted.RelayPool })).toMatchObject({
    lastKind: 'unreachable',
  });
});
