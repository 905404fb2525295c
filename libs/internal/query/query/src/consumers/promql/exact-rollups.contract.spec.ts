/** Within the retention, queries return the same bits with and without rollups. */
import { SeededRandom } from '@ringwatch/kernel/fake';
import type { Report } from '@ringwatch/metrics';
import { HOUR_MS, RollupPage, RollupStore } from '@ringwatch/samples';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { IS_FULL } from '../../../../../../../tools/services/seeds.mjs';
import { reportOf } from '../../query-bench.suite.ts';
import { submitSamples, type Sample } from '../../sample-bench.suite.ts';
import { RangeTotals } from './range-totals.ts';
import { listStores, RollupBench } from './rollup-bench.suite.ts';

vi.setConfig({ testTimeout: 120_000 });
afterEach(() => void vi.restoreAllMocks());

const HOURS = 27;
const FUNCTIONS = [
  'rate',
  'increase',
  ...['min', 'max', 'first', 'last', 'count', 'absent', 'avg', 'sum'].map((name) => `${name}_over_time`),
];
const METRICS = ['jobs_total', 'queue', 'load', 'bytes_total', 'twin'];
const SPECIAL = [Number.NaN, Infinity, -0, 'stale', 'stale'] as const;

class Trial {
  /** The functions and metrics for which rollups have replaced samples. */
  readonly served = new Set<string>();
  readonly #random: SeededRandom;
  readonly #originMs: number;
  #phases = 0;

  constructor(
    private readonly bench: RollupBench,
    private readonly seed: number,
  ) {
    this.#random = new SeededRandom(seed);
    this.#originMs = bench.hourAgo(HOURS) * 1_000;
  }

  async run(): Promise<void> {
    const { bench } = this;
    await submitSamples(bench, [...this.#samples('a', 0), ...this.#samples('b', 7_001)]);
    await bench.submit(...this.#reports());
    await bench.settle();
    await this.#compare('rolled up');
    let flush = (): void => undefined;
    bench.flushGate = new Promise((resolve) => {
      flush = resolve;
    });
    bench.hasSampleRollups = false;
    await submitSamples(bench, this.#lateSamples());
    await this.#compare('late samples in the log').finally(flush);
    await bench.submit(reportOf('r', this.#originMs / 1_000 + 40_001, { load: 99 }));
    await bench.settle();
    await this.#compare('late samples in the store');
    bench.hasSampleRollups = true;
    await bench.settle();
    await this.#compare('rolled up again');
  }

  async #compare(phase: string): Promise<void> {
    const { bench } = this;
    this.#phases++;
    for (const [row, name] of FUNCTIONS.entries()) {
      for (const [column, metric] of METRICS.entries()) {
        // `npm test` compares each pair in every second phase.
        if (!IS_FULL && (row + column + this.#phases) % 2 === 1) continue;
        const duration = this.#pick(['1h', '6h', '200m', '1d', '1d']);
        const modifier = this.#pick(['', '', ' offset 1h', ' @ end()']);
        const call = `${name}(${metric}[${duration}]${modifier})`;
        const text = this.#pick([call, call, `sum(${call})`]);
        const startMs = this.#originMs + this.#pick([0, 0, -1, 1, this.#below(HOUR_MS)]);
        const range = {
          startMs,
          endMs: startMs + HOURS * HOUR_MS,
          stepMs: this.#pick([1, 4, 6, 9.5]) * HOUR_MS,
        };
        const time = this.#pick([range, range, range.endMs]);
        const actual = await bench.query(text, time, this.#pick([bench.local, bench.routed]));
        const expected = await bench.query(text, time, bench.withoutRollups);
        expect(actual.result, `seed ${this.seed}, ${phase}: ${text} at ${JSON.stringify(time)}`).toEqual({
          ...expected.result,
          gaps: [],
        });
        if (actual.samples < expected.samples) this.served.add(name).add(metric);
      }
    }
  }

  /** A counter with resets, and a gauge with special values whose pods come and go. */
  *#samples(instance: string, offsetMs: number): Generator<Sample> {
    let total = 0;
    let pod = 0;
    for (let atMs = offsetMs; atMs < HOURS * HOUR_MS; atMs += 300_000) {
      const timeMs = this.#originMs + atMs;
      total = this.#below(100) === 0 ? this.#random.next() : total + 10 * this.#random.next();
      if (this.#below(40) === 0) pod++;
      if (this.#below(15) === 0) continue;
      yield [
        { __name__: 'jobs_total', instance, job: 'shop' },
        timeMs,
        this.#below(50) === 0 ? 'stale' : total,
      ];
      yield [
        { __name__: 'queue', instance, job: 'shop', pod: String(pod) },
        timeMs,
        this.#below(20) === 0 ? this.#pick(SPECIAL) : this.#random.next(),
      ];
      yield [{ __name__: 'twin', instance: 't', job: 'ringwatch' }, timeMs, this.#below(100)];
    }
  }

  *#reports(): Generator<Report> {
    for (let at = 0; at < HOURS * 3_600; at += 300) {
      const time = this.#originMs / 1_000 + at;
      yield reportOf('r', time, {
        load: this.#below(60) === 0 ? -0 : this.#random.next(),
        bytes_total: at % 20_000,
      });
      yield reportOf('t', time, { twin: this.#below(100) });
    }
  }

  #lateSamples(): Sample[] {
    return Array.from({ length: 12 }, () => [
      { __name__: this.#pick(['jobs_total', 'queue']), instance: this.#pick(['a', 'b']), job: 'shop' },
      this.#originMs + this.#below(HOURS * 60) * 60_000,
      5_000,
    ]);
  }

  #below(bound: number): number {
    return Math.floor(this.#random.next() * bound);
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#below(choices.length)] as T;
  }
}

describe.each(listStores())('with $name', ({ url }) => {
  const seed = url === undefined ? 1 : 3;
  const tags = url === undefined ? [] : ['full'];
  test(`rollups change no result (seed ${seed})`, { tags }, async () => {
    const trial = new Trial(await RollupBench.open(url), seed);
    await trial.run();
    expect([...FUNCTIONS, ...METRICS].filter((name) => !trial.served.has(name))).toEqual([
      'avg_over_time',
      'sum_over_time',
      'twin',
    ]);
  });
});

const BUGS: Record<string, (bench: RollupBench) => unknown> = {
  'ignored stamps': () =>
    vi
      .spyOn(RollupStore.prototype, 'exactHours')
      .mockImplementation(async (_hostId, stamps, startMs) =>
        stamps.flatMap((stamp, hour) =>
          stamp === 0 ? [] : startMs - (startMs % (24 * HOUR_MS)) + hour * HOUR_MS,
        ),
      ),
  'ignored samples in the log': ({ benches }) =>
    benches.map(({ replica }) => vi.spyOn(replica.reader.revisions, 'lastIndexOf').mockReturnValue(0)),
  'a rounded sum of resets': () => vi.spyOn(RollupPage.prototype, 'hasManyFalls').mockReturnValue(false),
  'a lost reset': () => {
    const addRollup = Reflect.get(RangeTotals.prototype, 'addRollup');
    return vi.spyOn(RangeTotals.prototype, 'addRollup').mockImplementation(function (
      this: RangeTotals,
      rollup,
    ) {
      addRollup.call(this, { ...rollup, loss: 0 });
    });
  },
};

test.each(Object.entries(BUGS))('the trial finds a planted bug: %s', { tags: ['full'] }, async (_, plant) => {
  const bench = await RollupBench.open(undefined);
  plant(bench);
  await expect(new Trial(bench, 1).run()).rejects.toThrow(/seed 1, /);
});
