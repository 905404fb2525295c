import { PartitionState } from '@ringwatch/partition';
import { Origin, PartitionHead } from '@ringwatch/series-index';
import { afterEach, expect, test, vi } from 'vitest';
import { seedCount } from '../../../../../../../tools/services/seeds.mjs';
import { Planner } from '../../select/planner.ts';
import type { FeedEvent } from './feed-protocol.ts';
import { FeedWriter } from './feed-writer.ts';
import { HeadFeed } from './head-feed.ts';
import { HeadModel } from './head-model.suite.ts';
import { HostOrigin } from './host-origin.ts';
import { HostPages } from './host-pages.ts';

const SEEDS = seedCount('HEAD_MODEL_SEEDS', { quick: 1, full: 120 });
const OPERATIONS = 25;
const BATCH_SEEDS = 10;
const FIRST_SEEDS = Array.from({ length: Math.ceil(SEEDS / BATCH_SEEDS) }, (_, i) => i * BATCH_SEEDS);
const TIMEOUT = { timeout: 720_000 };

afterEach(() => void vi.restoreAllMocks());

test.each(FIRST_SEEDS)('the head gives the results of the scan, from seed %i', TIMEOUT, async (first) => {
  const seeds = Math.min(BATCH_SEEDS, SEEDS - first);
  const counts = { head: 0, mixed: 0 };
  for (let seed = first; seed < first + seeds; seed++) {
    const model = new HeadModel(seed);
    expect(await model.run(OPERATIONS), `seed ${seed}`).toBeUndefined();
    counts.head += model.counts.head;
    counts.mixed += model.counts.mixed;
  }
  expect(counts.head).toBeGreaterThan(20 * seeds);
  expect(counts.mixed).toBeGreaterThan(15 * seeds);
});

function changeEvents(change: (event: FeedEvent) => FeedEvent | undefined): void {
  const send = Reflect.get(FeedWriter.prototype, 'event');
  vi.spyOn(FeedWriter.prototype, 'event').mockImplementation(function (this: FeedWriter, event) {
    const changed = change(event);
    if (changed !== undefined) send.call(this, changed);
  });
}

const BUGS: Record<string, () => unknown> = {
  'late data invalidates nothing': () => vi.spyOn(Origin.prototype, 'invalidate').mockReturnValue(),
  'a load hides the late data that overtook it': () => {
    const endLoad = Reflect.get(Origin.prototype, 'endLoad');
    vi.spyOn(Origin.prototype, 'endLoad').mockImplementation(function (this: Origin, ...args) {
      this.beginLoad();
      endLoad.apply(this, args);
    });
  },
  'the last value of a timestamp wins': () =>
    vi.spyOn(PartitionHead.prototype, 'append').mockImplementation(function (
      this: PartitionHead,
      id,
      timeMs,
      value,
      isStale,
    ) {
      const stale = Uint8Array.of(Number(isStale));
      this.load(id, { timestamps: Float64Array.of(timeMs), values: Float64Array.of(value), stale });
    }),
  'staleness markers become values': () => {
    const append = Reflect.get(PartitionHead.prototype, 'append');
    vi.spyOn(PartitionHead.prototype, 'append').mockImplementation(function (
      this: PartitionHead,
      id,
      timeMs,
      value,
    ) {
      append.call(this, id, timeMs, value, false);
    });
  },
  'label changes go unnoticed': () =>
    vi.spyOn(PartitionState.prototype, 'labelledIndexOf').mockImplementation((host) => host.sinceIndex),
  'deleted hosts stay': () => changeEvents((event) => (event.type === 'remove' ? undefined : event)),
  'a series number keeps its key after a trim': () => {
    const firstKeys = new Map<string, string>();
    changeEvents((event) => {
      if (event.type === 'attach') firstKeys.clear();
      if (event.type !== 'keys') return event;
      const keys = event.keys.map((key, i) => {
        const number = `${event.origin} ${event.numbers[i]}`;
        firstKeys.set(number, firstKeys.get(number) ?? key);
        return firstKeys.get(number) as string;
      });
      return { ...event, keys };
    });
  },
  'nothing expires': () => vi.spyOn(HostOrigin.prototype, 'expiredUntilMs').mockReturnValue(-Infinity),
  'evicted samples count as present': () =>
    vi.spyOn(PartitionHead.prototype, 'coveredFromMs').mockImplementation((origin) => origin.completeFromMs),
  'a lengthened head counts as complete': () => {
    const lowerFloor = Reflect.get(PartitionHead.prototype, 'lowerFloor');
    vi.spyOn(PartitionHead.prototype, 'lowerFloor').mockImplementation(function (this: PartitionHead, ms) {
      const origins = this.origins.splice(0);
      lowerFloor.call(this, ms);
      this.origins.push(...origins);
    });
  },
  'the index forgets series that are older than the head': () =>
    vi.spyOn(PartitionHead.prototype, 'observeEarlier').mockReturnValue(),
  'a restarted head counts as complete': () =>
    changeEvents((event) =>
      event.type === 'origin' ? { ...event, fromMs: event.retention.firstSeenMs } : event,
    ),
  'a partition that has moved away counts as current': () => {
    changeEvents((event) => (event.type === 'detach' ? undefined : event));
    const barrier = Reflect.get(HeadFeed.prototype, 'barrier');
    vi.spyOn(HeadFeed.prototype, 'barrier').mockImplementation(async function (this: HeadFeed, ...args) {
      return { ...(await barrier.apply(this, args)), remote: [] };
    });
  },
  'cached pages miss a late sample': () => vi.spyOn(HostPages.prototype, 'invalidateFrom').mockReturnValue(),
  'cached pages hide the samples of the head': () => {
    const read = Reflect.get(HostPages.prototype, 'read');
    vi.spyOn(HostPages.prototype, 'read').mockImplementation(function (this: HostPages, key, span) {
      return read.call(this, key, span, undefined);
    });
  },
  'a query overtakes the feed': () => vi.spyOn(HeadFeed.prototype, 'flush').mockReturnValue(),
  'scopes do not apply': () => vi.spyOn(Planner.prototype, 'admits').mockReturnValue(true),
};

test.each(Object.entries(BUGS))(
  'the model finds a planted bug: %s',
  { ...TIMEOUT, tags: ['full'] },
  async (_, plant) => {
    let failure: string | undefined;
    for (let seed = 0; seed < 40 && failure === undefined; seed++) {
      vi.restoreAllMocks();
      plant();
      failure = await new HeadModel(seed).run(OPERATIONS);
    }
    expect(failure).toBeDefined();
  },
);
