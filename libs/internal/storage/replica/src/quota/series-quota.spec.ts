import { isDeepStrictEqual } from 'node:util';
import { Fault, Holdings, Shares, UNKNOWN_CLIENT } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { HostSamples } from '@ringwatch/samples';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { PartitionBench } from '../fake-partition.ts';
import { DISCARDED_SAMPLES, FakeTarget } from '../fake-target.ts';
import { seedList } from '../../../../../../tools/services/seeds.mjs';
import { estimateHostBytes } from './host-owners.ts';
import { estimateSeriesBytes, SeriesBudget, type SeriesUsage } from './series-budget.ts';
import { SeriesOwners } from './series-owners.ts';
import type { SeriesLimits } from './series-limits.ts';

const SERIES_BYTES = estimateSeriesBytes(1, 8);

afterEach(() => void vi.restoreAllMocks());

/** Keys of eight characters, which start with a letter for their sender. */
const keysOf = (letter: string, count: number, first = 0) =>
  Array.from({ length: count }, (_, i) => letter + String(first + i).padStart(7, '0'));

function open(budgetSeries: number, limits: Partial<SeriesLimits> = {}, hostCount = 1) {
  const peers: SeriesUsage[] = [];
  const budget: SeriesBudget = new SeriesBudget({
    clock: { nowMs: () => bench.clock.nowMs(), monotonicMs: () => bench.clock.monotonicMs() },
    budgetBytes: budgetSeries * SERIES_BYTES + hostCount * estimateHostBytes(0, 'active'),
    replicas: () => [bench.replica],
    peers: () => peers,
  });
  const bench = new PartitionBench({
    target: Object.assign(new FakeTarget(), { samples: DISCARDED_SAMPLES }),
    seriesBudget: budget,
    seriesLimits: () => ({ seriesPerHostMax: 1e6, seriesPerPartitionMax: 1e6, ...limits }),
  });
  onTestFinished(() => bench.close());
  const submit = (sender: string, hostId: string, keys: readonly string[], isDerived = false) => {
    const samples = new HostSamples(hostId);
    for (const key of keys) samples.add(key, bench.clock.nowMs(), 1);
    return bench.replica.writer.submitSamples({ hosts: [samples], metadata: [], sender, isDerived });
  };
  const write = async (...request: Parameters<typeof submit>) => {
    const [outcome] = await Promise.all([submit(...request), bench.clock.advance(600)]);
    return outcome;
  };
  return { bench, budget, peers, submit, write };
}

test.each([
  ['the budget', 100, {}, /budget of 1 MiB, and sender a exceeds .*--memory-bytes/],
  ['the limit of a partition', 1e6, { seriesPerPartitionMax: 100 }, /limit of 100 active series/],
])("at %s, only the largest sender's new series are refused", async (_, budgetSeries, limits, message) => {
  const { write } = open(budgetSeries, limits);
  await write('b', 'web', keysOf('b', 30));
  const flood = await write('a', 'web', keysOf('a', 500));
  expect(flood.accepted).toBe(70);
  expect(flood.refusals[0]?.fault.detail).toMatch(message);
  expect(await write('a', 'web', keysOf('a', 70))).toMatchObject({ refusals: [] });
  expect(await write('b', 'web', keysOf('b', 40))).toMatchObject({ refusals: [] });
  expect(await write('a', 'other', keysOf('a', 1))).toMatchObject({ accepted: 0 });
});

test("a leader applies a fuller peer's budget to the largest sender of the cluster", async () => {
  const { write, peers } = open(1e6);
  await write('b', 'db', keysOf('b', 20));
  const bytes = 100 * SERIES_BYTES;
  peers.push({ budgetBytes: bytes, usedBytes: bytes, unownedBytes: 0, senders: [['a', 80 * SERIES_BYTES]] });
  expect(await write('a', 'web', keysOf('a', 5))).toMatchObject({ accepted: 0 });
  expect(await write('b', 'db', keysOf('b', 25))).toMatchObject({ accepted: 25 });
});

test("a target that fills its host's limit blocks neither other targets nor rules", async () => {
  const { write } = open(1e6, { seriesPerHostMax: 100 });
  const users = keysOf('u', 500).map((user) => `logins{instance="web:8080",user="${user}"}`);
  expect(await write('p', 'web', users)).toMatchObject({ accepted: 100 });
  expect(await write('p', 'web', ['up{instance="web:9187"}'])).toMatchObject({ accepted: 1 });
  expect(await write('rule', 'web', ['sum{instance="web:8080"}'], true)).toMatchObject({ accepted: 1 });
  expect(await write('p', 'web', ['logins{instance="web:1"}'])).toMatchObject({ accepted: 0 });
  expect(await write('p', 'web', ['renamed{instance="web:8080"}'])).toMatchObject({ accepted: 0 });
});

describe('the model', () => {
  const HOSTS = ['h0', 'h1', 'h2'];
  const BUDGET_SERIES = 200;

  /** Mixes concurrent writes, failed proposals, trims, deletions and elections. Returns the violations. */
  async function runModel(seed: number) {
    const random = new SeededRandom(seed);
    const below = (bound: number) => Math.floor(random.next() * bound);
    const { bench, budget, submit } = open(BUDGET_SERIES, {}, 0);
    const { replica } = bench;
    const violations = new Set<string>();
    /** The series that the current leader has seen. */
    const seen = new Set<string>();
    const writeRandom = async () => {
      const sender = 'abc'.charAt(below(3));
      const hostId = `h${below(HOSTS.length)}`;
      const keys = keysOf(sender, below(120), below(50));
      const wasActive = new Set(replica.state.series.keysOf(hostId));
      const outcome = await submit(sender, hostId, keys).catch(() => undefined);
      for (const key of keys) seen.add(hostId + key);
      const activeCount = keys.filter((key) => wasActive.has(key)).length;
      if (outcome !== undefined && outcome.accepted < activeCount)
        violations.add('an active series was refused');
    };
    for (let step = 0; step < 80; step++) {
      const action = below(10);
      if (action === 0) await bench.clock.advance(1_000 * below(100));
      if (action === 1)
        await Promise.allSettled([replica.writer.deleteHost(`h${below(3)}`), bench.clock.advance(10)]);
      if (action === 2) {
        await Promise.all([replica.follow(), bench.clock.advance(100)]);
        replica.lead();
        seen.clear();
      }
      if (action === 3) bench.log.fault = new Fault('unavailable', 'no quorum');
      await Promise.all([writeRandom(), writeRandom(), writeRandom(), bench.clock.advance(600)]);
      bench.log.fault = undefined;
      const expected = new Holdings(budget.hostOwnersOf(replica.state).holdings);
      for (const hostId of HOSTS)
        for (const key of replica.state.series.keysOf(hostId))
          expected.add(seen.has(hostId + key) ? key.charAt(0) : UNKNOWN_CLIENT, SERIES_BYTES);
      if (!isDeepStrictEqual(budget.readHoldings(), expected)) violations.add('wrong holdings');
      if (replica.state.series.size > 1.25 * BUDGET_SERIES) violations.add('above the reserve');
    }
    return [...violations];
  }

  test.each(seedList('QUOTA_SEEDS', { quick: 5, full: 200 }))(
    'attributes every series, within the budget (seed %i)',
    async (seed) => {
      expect(await runModel(seed)).toEqual([]);
    },
  );

  test.each([
    ['inherited series get no owner', () => vi.spyOn(SeriesOwners.prototype, 'claim').mockReturnValue()],
    ['failed proposals stay counted', () => vi.spyOn(SeriesOwners.prototype, 'settle').mockReturnValue()],
    ['series in flight are free', () => vi.spyOn(Shares.prototype, 'charge').mockReturnValue()],
  ])('finds the planted bug: %s', async (_, plant) => {
    plant();
    expect(await runModel(1)).not.toEqual([]);
  });
});
