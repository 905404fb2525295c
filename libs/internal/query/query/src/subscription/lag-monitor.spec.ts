import { sleep } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { PartitionBench } from '@ringwatch/replica/fake';
import { expect, onTestFinished, test } from 'vitest';
import { importWithBug } from '../../../../../../tools/services/planted-bug.mjs';
import { soleSource } from './feed-source.suite.ts';
import { LagMonitor } from './lag-monitor.ts';
import { FROM_RESET, readPartitionFeed, type FeedSource } from './feed/partition-feed.ts';

const READ_TIMEOUT_MS = 2_000;

/** Two feeds of one replica that always has a leader. */
class Feeds {
  readonly clock = new FakeClock();
  readonly replica = { state: { appliedIndex: 1 } };
  readonly stop = new AbortController();
  readonly kinds: string[] = [];
  isBehind = false;
  reads = 0;

  constructor(overrides: Partial<FeedSource> = {}, Monitor = LagMonitor) {
    const { clock } = this;
    const { replica } = new PartitionBench({ clock, defer: queueMicrotask });
    const monitor = new Monitor(clock);
    const source = {
      ...soleSource(() => [replica]),
      clock,
      isLagging: () => monitor.poll(this),
      ...overrides,
    };
    void this.#follow(source);
    void this.#follow(source);
    onTestFinished(() => this.stop.abort());
  }

  async catchUp(): Promise<object | undefined> {
    this.reads++;
    if (!this.isBehind) return undefined;
    await sleep(this.clock, READ_TIMEOUT_MS);
    return { cause: 'behind' };
  }

  /** Stops the replication for 5 s, and returns the kind of the last event. */
  async stall(): Promise<string | undefined> {
    await this.clock.advance(4_000);
    this.isBehind = true;
    await this.clock.advance(5_000);
    return this.kinds.at(-1);
  }

  async #follow(source: FeedSource): Promise<void> {
    for await (const { kind } of readPartitionFeed(source, 0, FROM_RESET, this.stop.signal))
      this.kinds.push(kind);
  }
}

test.for([true, false])(
  'a lagging replica is named until it recovers (serves all: %s)',
  async (servesAll) => {
    const feeds = new Feeds({ servesAll: () => servesAll });
    expect(await feeds.stall()).toBe('unreachable');
    feeds.isBehind = false;
    await feeds.clock.advance(5_000);
    expect(feeds.kinds.at(-1)).toBe('idle');
  },
);

test('a planted bug that takes a failed read for progress hides the lag', async () => {
  const bug = ['subscription/lag-monitor.ts', 'if (gap === undefined)', ''] as const;
  const planted = await importWithBug<{ LagMonitor: typeof LagMonitor }>(
    new URL('..', import.meta.url),
    bug,
    bug[0],
  );
  expect(await new Feeds({}, planted.LagMonitor).stall()).toBe('idle');
});

test('an overloaded replica that still applies entries is not named', async () => {
  const feeds = new Feeds();
  feeds.isBehind = true;
  for (let entry = 0; entry < 10; entry++) {
    await feeds.clock.advance(3_000);
    feeds.replica.state.appliedIndex++;
  }
  expect(new Set(feeds.kinds)).toEqual(new Set(['reset', 'idle']));
});

test('the feeds of an idle replica share one read every 2 s, and the reads end with the feeds', async () => {
  const feeds = new Feeds();
  await feeds.clock.advance(20_500);
  feeds.stop.abort();
  await feeds.clock.advance(20_000);
  expect(feeds.reads).toBe(10);
  expect(feeds.kinds).not.toContain('unreachable');
});
