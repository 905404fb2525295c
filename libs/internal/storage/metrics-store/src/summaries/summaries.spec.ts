import type { Clock } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { MetricSelection } from '@ringwatch/metrics';
import { reportOf } from '@ringwatch/metrics/fake';
import { MemoryStore, Summaries, type SummaryWrite } from '../index.ts';
import { describe, expect, test } from 'vitest';
import { seedCount } from '../../../../../../tools/services/seeds.mjs';
import { MemorySummaryValues } from './memory-summary-values.suite.ts';
import { checkSummaries } from './summaries-model.suite.ts';

const SEEDS = seedCount('SUMMARY_SEEDS', { quick: 10, full: 100 });
const HOUR_MS = 3_600_000;
const HOSTS = ['brief', 'long'];

/** A planted bug: publishes without the compare-and-swap. */
class Uncompared extends MemorySummaryValues {
  override write(values: readonly SummaryWrite[]): Promise<boolean[]> {
    return super.write(values.map(({ place, bytes, leftMs }) => ({ place, bytes, leftMs })));
  }
}

/** A planted bug: ignores invalidations. */
class Unremoved extends MemorySummaryValues {
  override async remove(): Promise<void> {}
}

async function run(seed: number, values: MemorySummaryValues): Promise<void> {
  const clock = new FakeClock();
  const random = new SeededRandom(seed);
  await checkSummaries({
    values,
    clock,
    random,
    store: new MemoryStore(clock),
    partition: 1,
    prefix: 'host',
  });
}

/** Two hosts over one hour, one of which has a short retention. */
async function twoHosts(): Promise<{
  readonly clock: FakeClock;
  readonly write: (hostId: string, second: number) => Promise<void>;
  readonly makeAll: (log?: string) => Promise<number>;
  readonly reportsOf: (hostId: string) => Promise<number | undefined>;
}> {
  const clock = new FakeClock();
  const hour = Math.ceil(clock.nowMs() / HOUR_MS) * 3_600;
  await clock.advance((hour + 3_600) * 1_000 - clock.nowMs());
  const [store, values] = [new MemoryStore(clock), new MemorySummaryValues()];
  const of = (log = 'log'): Summaries =>
    new Summaries({ partition: 0, log, values, store, clock, windowSeconds: 600 });
  return {
    clock,
    write: async (hostId, second) => {
      const reports = [reportOf(hostId, hour + second, { load1: 1 })];
      await store.write(reports, { retentionMs: hostId === 'brief' ? 6 * HOUR_MS : 300 * HOUR_MS });
      await of().changed(reports);
    },
    makeAll: async (log) => {
      const missing = await of(log).missing(Array.from({ length: 6 }, (_, i) => hour + i * 600));
      const made = { index: 1, lifetimeMs: 300 * HOUR_MS };
      for (const window of missing) await of(log).make({ ...made, window, hostIds: () => ['brief', 'long'] });
      await of(log).makeHour({ ...made, hour, isKnown: () => true });
      return missing.length;
    },
    reportsOf: async (hostId) =>
      (await of().hours(hostId, hour, hour + 3_600, new MetricSelection([])))[0]?.reports,
  };
}

test('summarising many hosts yields to the event loop', async () => {
  const clock = new FakeClock();
  const [store, values] = [new MemoryStore(clock), new MemorySummaryValues()];
  const hostIds = Array.from({ length: 100 }, (_, i) => `host-${i}`);
  const window = Math.floor(clock.nowMs() / 600_000) * 600;
  const reports = hostIds.map((hostId) => reportOf(hostId, window, { load1: 1 }));
  await store.write(reports, { retentionMs: HOUR_MS });
  let [passedMs, pauses] = [0, 0];
  const slow: Clock = {
    nowMs: () => clock.nowMs(),
    monotonicMs: () => passedMs++,
    after: (_, fire) => {
      pauses++;
      setImmediate(fire);
      return () => undefined;
    },
  };
  const summaries = new Summaries({
    partition: 0,
    log: 'log',
    values,
    store,
    clock: slow,
    windowSeconds: 600,
  });
  const made = { window, hostIds: () => hostIds, index: 1, lifetimeMs: HOUR_MS };
  expect(await summaries.make(made)).toBe(true);
  expect(pauses).toBeGreaterThan(10);
});

test.each(['read', 'write'] as const)(
  'a builder that stalls before its %s leaves the newer summary readable',
  async (step) => {
    const clock = new FakeClock();
    const store = new MemoryStore(clock);
    const values = new MemorySummaryValues();
    const window = Math.floor(clock.nowMs() / 600_000) * 600;
    const made = { window, hostIds: () => HOSTS, index: 1, lifetimeMs: HOUR_MS };
    const summaries = new Summaries({ partition: 0, log: 'log', values, store, clock, windowSeconds: 600 });
    await store.write([reportOf('brief', window, { load1: 1 })], { retentionMs: HOUR_MS });
    let hasStalled = false;
    const overtake = async (calls: readonly Pick<SummaryWrite, 'place'>[]) => {
      if (hasStalled || !calls.some(({ place }) => 'part' in place && place.part === 1)) return;
      hasStalled = true;
      const late = [reportOf('long', window, { load1: 2 })];
      await store.write(late, { retentionMs: HOUR_MS });
      await summaries.changed(late);
      await summaries.make(made);
    };
    const original = values[step].bind(values) as (calls: unknown) => Promise<never>;
    values[step] = (calls: readonly Pick<SummaryWrite, 'place'>[]) =>
      overtake(calls).then<never>(() => original(calls));

    expect(await summaries.make(made)).toBe(false);
    const [tables] = await summaries.read([window], new MetricSelection([]));
    expect(tables?.flatMap(({ hostIds }) => hostIds)).toEqual(HOSTS);
  },
);

test('a rebuilt hour keeps the reports that have expired since', async () => {
  const { clock, write, makeAll, reportsOf } = await twoHosts();
  for (let minute = 0; minute < 60; minute++) for (const hostId of HOSTS) await write(hostId, minute * 60);
  await makeAll();
  await clock.advance(7 * HOUR_MS);
  await write('long', 30);
  expect(await makeAll()).toBe(1);
  expect([await reportsOf('brief'), await reportsOf('long')]).toEqual([60, 61]);
});

test('summaries of another log or partition count are rebuilt', async () => {
  const { write, makeAll } = await twoHosts();
  await write('long', 1);
  expect([await makeAll(), await makeAll(), await makeAll('other')]).toEqual([6, 0, 6]);
});

describe('summaries', () => {
  test('cover every acknowledged report, whichever builder is killed', async () => {
    for (let seed = 0; seed < SEEDS; seed++)
      await expect(run(seed, new MemorySummaryValues()), `seed ${seed}`).resolves.toBeUndefined();
  });

  test.each([
    ['a comparison that is left out', Uncompared],
    ['a summary that is not removed after a late report', Unremoved],
  ])('%s is found', async (_, Values) => {
    const runs = Array.from({ length: SEEDS }, (_value, seed) => run(seed, new Values()));
    const outcomes = await Promise.allSettled(runs);
    const failures = outcomes.flatMap((outcome) =>
      outcome.status === 'rejected' ? String(outcome.reason) : [],
    );
    expect(failures).toContainEqual(expect.stringMatching(/window \d+ counts \d+ reports/));
  });
});
