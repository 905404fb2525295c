/**
 * Sends random floats and histograms through the real splitting and admission code, while limits fill,
 * entries are halved, proposals fail and leaders change.
 */
import { isDeepStrictEqual } from 'node:util';
import { SeededRandom } from '@ringwatch/kernel/fake';
import type { Histogram } from '@ringwatch/promql/internal/histograms';
import { HostSamples, type SampleRequest } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import { importWithBug } from '../../../../../tools/services/planted-bug.mjs';
import { seedList } from '../../../../../tools/services/seeds.mjs';
import { HistogramBench, histogramOf, PRODUCT, requestOf, type Sent } from './histogram-bench.suite.ts';
import { unrestrictedReporter } from './reporter-limits.ts';
import type { SampleResult } from './sample-writer.ts';

const HOSTS = ['h0', 'h1', 'h2'];
/** Ten samples with this label exceed one portion of a write. */
const LONG_LABEL = `{pad="${'x'.repeat(3_000)}"}`;
const ENTRY_SAMPLES = 32_768;
const STEPS = 40;
/** The broker's estimate of a series, and more than that of all hosts. */
const bytesOf = (keys: readonly string[]): number => keys.reduce((sum, key) => sum + 500 + 5 * key.length, 0);
const HOSTS_BYTES_MAX = 50_000;

class Model {
  readonly violations = new Set<string>();
  /** The cases that the run has reached. */
  readonly reached = new Set<string>();
  readonly #random: SeededRandom;
  readonly #limits;
  readonly #bench: HistogramBench;

  constructor(seed: number, product: typeof PRODUCT) {
    this.#random = new SeededRandom(seed);
    this.#limits = {
      seriesPerHostMax: seed % 4 === 1 ? 120 : 1e6,
      seriesPerPartitionMax: seed % 4 === 2 ? 300 : 1e6,
      budgetBytes: seed % 4 === 3 ? 250_000 : Infinity,
    };
    this.#bench = new HistogramBench({ ...this.#limits, product });
  }

  async run(): Promise<this> {
    const bench = this.#bench;
    for (let step = 0; step < STEPS; step++) {
      const action = this.#below(12);
      if (action === 0) await bench.wait(5_000 * this.#below(30));
      if (action === 1) {
        await Promise.all([bench.replica.follow(), bench.clock.advance(100)]);
        bench.replica.lead();
        await bench.clock.advance(100);
      }
      await this.#write(this.#chooseSamples(step), action === 2 || action === 3);
      if (bench.torn.length > 0) this.violations.add('a sample is torn');
      if (bench.conflicts.length > 0) this.violations.add('a retry conflicts');
    }
    await bench.close();
    return this;
  }

  #below(bound: number): number {
    return Math.floor(this.#random.next() * bound);
  }

  /** Histograms come first, and the floats grow until they fill the limits alone. */
  #chooseSamples(step: number): Sent[] {
    const label = this.#below(6) === 0 ? LONG_LABEL : '';
    return HOSTS.flatMap((hostId): Sent[] => {
      const floats = Array.from({ length: this.#below(5 * step) }, (_, i): Sent => [
        hostId,
        `float${i}`,
        step,
      ]);
      const histograms = Array.from({ length: this.#below(14) }, (_, i): Sent => {
        return [hostId, `histogram${i}${label}`, histogramOf(this.#below(25), this.#below(8), step + 1)];
      });
      return [...histograms, ...floats];
    });
  }

  async #write(sent: readonly Sent[], fillsEntry: boolean): Promise<void> {
    const bench = this.#bench;
    const timeMs = bench.clock.nowMs();
    const before = this.#listHistogramKeys();
    const result = await this.#storeWithRetries(requestOf(sent, timeMs), fillsEntry);
    const counts = { floats: 0, histograms: 0 };
    for (const [hostId, key, value] of sent) {
      const stored = bench.logged.get(`${hostId} ${key} ${timeMs}`);
      if (stored === undefined && typeof value === 'number') this.#checkRefusedFloat(hostId);
      if (stored === undefined) continue;
      counts[typeof value === 'number' ? 'floats' : 'histograms']++;
      if (!isDeepStrictEqual(flatten(stored), flatten(value))) this.violations.add('a sample is torn');
    }
    const { written = 0, refused = 0 } = result.histograms ?? {};
    if (result.written !== counts.floats || written > counts.histograms) this.violations.add('wrong counts');
    if (result.written + result.refused + written + refused !== sent.length)
      this.violations.add('wrong counts');
    if (refused > 0) this.reached.add('a refused histogram');
    if (this.#listHistogramKeys().length > before.length) this.#checkGrowth();
  }

  async #storeWithRetries(request: SampleRequest, fillsEntry: boolean): Promise<SampleResult> {
    const bench = this.#bench;
    const reporter = unrestrictedReporter(`sender${this.#below(2)}`);
    const bytesMax = !fillsEntry && this.#below(3) === 0 ? 5_000 : Infinity;
    let failures = this.#below(3);
    bench.onProposal = (bytes) => {
      if (bytes > bytesMax) return 'too large';
      if (failures === 0 || this.#below(2) === 0) return 'committed';
      failures--;
      return this.#below(2) === 0 ? 'dropped' : 'lost response';
    };
    for (let attempt = 0; attempt < 4; attempt++) {
      const filler = fillsEntry ? this.#fillEntry(request.batch.size) : undefined;
      const [outcome] = await Promise.allSettled([bench.store(request, reporter), filler]);
      if (outcome.status === 'fulfilled') return outcome.value;
      this.reached.add('a retry');
    }
    throw new Error('the write keeps failing');
  }

  /** Stages so many samples that the entry is full within the histograms of the next request. */
  #fillEntry(floats: number): Promise<unknown> {
    const samples = new HostSamples('h0');
    const size = ENTRY_SAMPLES - floats - 1 - this.#below(50);
    while (samples.size < size) samples.add('float0', this.#bench.clock.nowMs() - 1, 0);
    return this.#bench.replica.writer.submitSamples({ hosts: [samples], metadata: [], isDerived: true });
  }

  #listKeys(prefix: string, hostIds = HOSTS): string[] {
    const { series } = this.#bench.replica.state;
    return hostIds.flatMap((hostId) => series.keysOf(hostId).filter((key) => key.startsWith(prefix)));
  }

  #listHistogramKeys(hostIds = HOSTS): string[] {
    return this.#listKeys('histogram', hostIds);
  }

  #checkRefusedFloat(hostId: string): void {
    const { seriesPerHostMax, seriesPerPartitionMax, budgetBytes } = this.#limits;
    const all = this.#listKeys('float');
    const isFull =
      this.#listKeys('float', [hostId]).length >= seriesPerHostMax ||
      all.length >= seriesPerPartitionMax ||
      bytesOf(all) + HOSTS_BYTES_MAX >= budgetBytes;
    if (!isFull) this.violations.add('a float was refused because of histograms');
    this.reached.add('a refused float');
  }

  #checkGrowth(): void {
    const { seriesPerHostMax, seriesPerPartitionMax, budgetBytes } = this.#limits;
    const all = this.#listHistogramKeys();
    const isAbove =
      HOSTS.some((hostId) => this.#listHistogramKeys([hostId]).length > 1.25 * seriesPerHostMax) ||
      all.length > 1.25 * seriesPerPartitionMax ||
      bytesOf(all) > 0.625 * budgetBytes;
    if (isAbove) this.violations.add('histograms exceed a limit');
  }
}

function flatten(value: number | string | Histogram): unknown {
  if (typeof value !== 'object') return value;
  return [value.count, value.sum, Array.from(value.positive.indexes), Array.from(value.positive.counts)];
}

test.each(seedList('HISTOGRAM_SEEDS', { quick: 4, full: 200 }))(
  'no sample is torn, and histograms displace no float (seed %i)',
  async (seed) => {
    const { violations, reached } = await new Model(seed, PRODUCT).run();
    expect([...violations]).toEqual([]);
    const atLimits = seed % 4 === 0 ? [] : ['a refused histogram'];
    expect([...reached]).toEqual(expect.arrayContaining(['a retry', ...atLimits]));
  },
);

const TORN = 'a sample is torn';
const DISPLACED = 'a float was refused because of histograms';
const REPLICA = new URL('../../../storage/replica/src/', import.meta.url);

test('the model finds a torn sample if the leader admits cells one by one', async () => {
  const bug = ['sample-writer.ts', 'areHistograms: progress.areHistograms', 'areHistograms: false'] as const;
  const planted = await importWithBug<typeof import('./index.ts')>(new URL('.', import.meta.url), [...bug]);
  const { violations } = await new Model(1, { ...PRODUCT, createIngest: planted.createIngest }).run();
  expect([...violations]).toContain(TORN);
});

test.each([
  ['log/sample-submissions.ts', 'findCut(samples, Math', '((_, at) => at)(samples, Math', 4, TORN],
  ['log/sample-proposer.ts', 'late = findCut(', 'late = ((_, at) => at)(', 4, TORN],
  [
    'quota/series-quota.ts',
    'if (count < limit) return true;',
    'return this.state.series.countOf(hostId) < limit;',
    1,
    DISPLACED,
  ],
  ['quota/series-quota.ts', '- histograms.count', '', 2, DISPLACED],
  ['quota/series-budget.ts', 'usedBytes - histogramBytes', 'usedBytes', 3, DISPLACED],
  ['quota/histogram-quota.ts', 'this.#chargedBytes += bytes;', '', 3, 'histograms exceed a limit'],
])('the model finds a bug in %s at %s', { tags: ['full'] }, async (file, from, to, seed, violation) => {
  const planted = await importWithBug<typeof PRODUCT>(REPLICA, [file, from, to]);
  const { PartitionReplica, SeriesBudget } = planted;
  const { violations } = await new Model(seed, { ...PRODUCT, PartitionReplica, SeriesBudget }).run();
  expect([...violations]).toContain(violation);
});
