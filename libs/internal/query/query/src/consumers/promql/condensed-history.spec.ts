/**
 * Queries that condense sealed history, or read its minute blocks, return the results of a scan that decodes
 * every sample.
 */
import { randomUUID } from 'node:crypto';
import { DeleteSeriesRequest } from '@ringwatch/contracts';
import { minuteBlockOf } from '@ringwatch/history-blocks';
import { SeededRandom } from '@ringwatch/kernel/fake';
import type { Report } from '@ringwatch/metrics';
import { Condenser, RANGE_FUNCTIONS } from '@ringwatch/top-k';
import { afterEach, expect, test, vi } from 'vitest';
import { seedList } from '../../../../../../../tools/services/seeds.mjs';
import { ask, reportOf } from '../../query-bench.suite.ts';
import { submitSamples, type Sample } from '../../sample-bench.suite.ts';
import { PartitionBlocks } from '../../sources/blocks/partition-blocks.ts';
import { TableBatch } from '../../sources/windows/table-batch.ts';
import { planDeletion } from '../deletion/plan-deletion.ts';
import { HOUR } from '../typed/typed-bench.suite.ts';
import { RollupBench } from './rollup-bench.suite.ts';

vi.setConfig({ testTimeout: 300_000 });
afterEach(() => void vi.restoreAllMocks());

/** The last hours are not sealed. */
const HOURS = 4;
const FUNCTIONS = [...RANGE_FUNCTIONS, 'instant'];
const GAUGES = ['load', 'level', 'odd', 'brief', 'queue', 'twin'];
const COUNTERS = ['jobs_total', 'idle_total', 'sent_total'];
const SPECIAL = [Number.NaN, Infinity, -Infinity, -0, 1e308, 1e308];

type Tier = 'minutes' | 'samples' | 'either';

class Trial {
  readonly #random: SeededRandom;
  readonly #origin: number;
  readonly #oracle: ReturnType<RollupBench['thread']>;
  #thread!: ReturnType<RollupBench['thread']>;

  constructor(
    private readonly bench: RollupBench,
    private readonly seed: number,
  ) {
    this.#random = new SeededRandom(seed);
    this.#origin = bench.hourAgo(HOURS);
    this.#oracle = bench.thread();
  }

  async run() {
    const { bench } = this;
    for (const host of ['a', 'b', 'plain']) await bench.submit(...this.#reports(host, 2));
    await bench.submit(...this.#reports('sparse', 20));
    await submitSamples(bench, [...this.#samples()]);
    await bench.settle();
    await this.#compareWindows();
    const { history } = await bench.seal(1);
    this.#thread = bench.headThread(undefined, undefined, undefined, { holdBlocks: () => history.hold() });
    await this.#compare('without minute blocks', 'samples');
    await bench.seal();
    await this.#compare('with minute blocks', 'minutes');
    await bench.submit(...this.#lateReports('a'));
    await this.#compare('late reports in the log');
    await bench.settle();
    await bench.seal(1);
    await this.#compare('late reports in another block');
    await bench.seal();
    await this.#compare('merged again', 'minutes');
    await this.#deleteSeries();
    await this.#compare('a deletion in the log');
    await bench.settle();
    await this.#compare('a deletion in the catalogue');
    for (const { name, bytes } of history.rawBlocks.flatMap((block) => minuteBlockOf(block) ?? []))
      await history.reader.bucket.put(name, [Buffer.alloc(bytes)]);
    await this.#compare('corrupt minute blocks', 'samples');
  }

  /** As on Redis without a bucket: all history before the head is in windows. */
  async #compareWindows() {
    this.#thread = this.bench.headThread();
    const condense = vi.spyOn(TableBatch.prototype, 'condense');
    await this.#compare('without blocks', 'samples');
    expect(condense, `wrong tier, seed ${this.seed}, without blocks`).toHaveBeenCalled();
  }

  /** @param tier the tier that serves whole minutes. */
  async #compare(phase: string, tier: Tier = 'either') {
    await this.#compareSteps(phase);
    await this.#compareSteps(phase, tier);
    for (const name of FUNCTIONS) {
      for (const isAligned of [true, false]) {
        const metric = this.#pick(this.#pick([GAUGES, COUNTERS]));
        const { expression, ...times } = this.#queryOf(name, metric, isAligned);
        const request = { kind: 'query_range', expression, ...times };
        const context = `seed ${this.seed}, ${phase}: ${JSON.stringify(request)}`;
        const { explanation, ...actual } = await ask(this.#thread, { ...request, explain: true });
        const expected = await ask(this.#oracle, request);
        if (/^(sum|avg)_/.test(name)) allowRounding(expected.data.result);
        expect(actual, `wrong result, ${context}`).toEqual(expected);
        const needsFalls = /^(rate|increase)$/.test(name) && !COUNTERS.includes(metric);
        const canUseMinutes = isAligned && !/^(irate|idelta)$/.test(name) && !needsFalls;
        const usesMinutes = explanation.tiers.rollupMinutes > 0;
        if (tier === 'samples' || !canUseMinutes) expect(usesMinutes, `wrong tier, ${context}`).toBe(false);
        else if (tier === 'minutes' && !['queue', 'sent_total', 'twin'].includes(metric))
          expect(usesMinutes, `wrong tier, ${context}`).toBe(true);
      }
    }
  }

  /** @param tier with it, the steps are whole minutes that include their end. */
  async #compareSteps(phase: string, tier?: Tier) {
    const { bench } = this;
    const closedAtEnd = tier !== undefined;
    const name = this.#pick(['avg', 'min', 'max', 'last', ...(closedAtEnd ? [] : ['increase'])]);
    const seconds = this.#pick([closedAtEnd ? 60 : 47, 120, 600]);
    // Only the host `plain` never needs its samples for infinite values or reports of one millisecond.
    const hostId =
      phase === 'with minute blocks' && closedAtEnd
        ? 'plain'
        : this.#pick(['a', 'b', ...(tier === 'minutes' ? ['plain'] : [])]);
    const request = { hostId, seconds, function: name, closedAtEnd, explain: true };
    const start = closedAtEnd ? 60 * this.#below(10) : this.#below(600);
    const results = [];
    for (const thread of [this.#thread, this.#oracle]) {
      bench.monitor = bench.monitorOver(bench.local, {}, thread);
      const { plain, stepSamples, explanation } = await bench.stepped(
        this.#origin,
        start,
        HOURS * HOUR,
        request,
      );
      const usesMinutes = JSON.parse(explanation!).tiers.rollupMinutes > 0;
      if (thread === this.#thread && (hostId === 'plain' || !closedAtEnd))
        expect(usesMinutes, `wrong tier of steps, seed ${this.seed}, ${phase}`).toBe(closedAtEnd);
      results.push({ stepSamples, rows: plain.map(({ metrics }) => Object.entries(metrics)) });
    }
    const [actual, expected] = results;
    if (name === 'avg' || name === 'increase') allowRounding(expected!.rows.map((values) => ({ values })));
    expect(actual, `wrong result, seed ${this.seed}, ${phase}: ${JSON.stringify(request)}`).toEqual(expected);
  }

  #queryOf(name: string, metric: string, isAligned: boolean) {
    const seconds = this.#pick(isAligned ? [60, 300, 660, 3_600] : [135, 301, 7, 1_000]);
    const range = name === 'instant' ? '' : `[${seconds}s]`;
    const selector = `${metric}${range}${this.#pick(['', '', ' offset 2m'])}`;
    const shiftMs = isAligned ? 60_000 * this.#below(5) : 1 + this.#below(59_000);
    return {
      expression: name === 'instant' ? selector : `${name}(${selector})`,
      startMs: this.#origin * 1_000 + shiftMs,
      endMs: (this.#origin + HOURS * HOUR) * 1_000,
      stepMs: 1_000 * this.#pick(isAligned ? [60, 120, 300, 900] : [120, 247, 600]),
    };
  }

  /** Has jitter, gaps, restarts, dips, absent and special values, and a series that starts and ends. */
  *#reports(hostId: string, every: number): Generator<Report> {
    const hasJitter = hostId !== 'a' && hostId !== 'plain';
    const hasOddities = hostId !== 'plain';
    let jobs = 1_000;
    let level = 5;
    for (let at = 0; at < HOURS * HOUR; at += this.#below(1_500) === 0 ? 400 : every) {
      const event = this.#below(400);
      jobs = event === 0 ? 0 : Number((jobs + (event === 1 ? -0.01 : this.#below(90) / 100)).toFixed(2));
      if (this.#below(100) === 0) level = this.#below(9);
      const metrics = {
        jobs_total: jobs,
        idle_total: hostId === 'a' ? 0 : 3 * at,
        level,
        load: this.#below(400) / 100,
        odd: hasOddities && this.#below(2_000) === 0 ? this.#pick(SPECIAL) : this.#random.next(),
        twin: this.#below(100),
        ...(at > 1_000 && at < 5_000 && { brief: this.#below(50) - 25 }),
      };
      const time = this.#origin + at + (hasJitter ? this.#below(3) * this.#random.next() * 0.4 : 0);
      yield reportOf(hostId, time, metrics);
      if (hasOddities && this.#below(3_000) === 0)
        yield reportOf(hostId, time + 0.000_2, { ...metrics, load: 99 });
    }
  }

  /** Imported series with markers and NaN, and one with the labels of a reported series. */
  *#samples(): Generator<Sample> {
    let sent = 0;
    for (let at = 0; at < HOURS * HOUR; at += 5) {
      const timeMs = (this.#origin + at) * 1_000 + 7;
      const special = this.#below(900) === 0 ? this.#pick([Number.NaN, 'stale'] as const) : undefined;
      sent = this.#below(300) === 0 ? 1 : sent + this.#below(40);
      yield [{ __name__: 'sent_total', instance: 'x', job: 'shop' }, timeMs, sent];
      yield [{ __name__: 'queue', instance: 'x', job: 'shop' }, timeMs, special ?? this.#below(30)];
      if (at % 600 === 0) yield [{ __name__: 'twin', instance: 'a', job: 'ringwatch' }, timeMs, 500];
    }
  }

  #lateReports(hostId: string): Report[] {
    const metrics = { jobs_total: 1, idle_total: 1, load: 77, level: -1, brief: 77 };
    return Array.from({ length: 9 }, () =>
      reportOf(hostId, this.#origin + 1 + 2 * this.#below(2_500), metrics),
    );
  }

  async #deleteSeries() {
    const { bench } = this;
    const startMs = (this.#origin + 1_000 + this.#below(1_000)) * 1_000;
    const empty = DeleteSeriesRequest.decode(Buffer.alloc(0));
    const request = { ...empty, selectors: ['{instance="b"}'], startMs, endMs: startMs + 1_234_000 };
    const { entries } = await planDeletion(request, bench.context());
    const logged = entries.map(async ({ partition, ...deleted }) =>
      bench.benches[partition]?.replica.writer.deleteSeries({
        id: randomUUID(),
        by: '',
        description: '',
        ...deleted,
      }),
    );
    await bench.advance(0.002);
    await Promise.all(logged);
  }

  #below(bound: number): number {
    return Math.floor(this.#random.next() * bound);
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#below(choices.length)] as T;
  }
}

interface Row {
  values: [unknown, unknown][];
}

/** All other results must have the same text, and so the same bits. */
function allowRounding(rows: Row[]) {
  for (const point of rows.flatMap(({ values }) => values)) {
    const expected = Number(point[1]);
    if (!Number.isFinite(expected)) continue;
    const error = 1e-13 * Math.max(1, Math.abs(expected));
    point[1] = expect.toSatisfy((text) => Math.abs(Number(text) - expected) <= error, `about ${expected}`);
  }
}

async function runTrial(seed: number) {
  await new Trial(await RollupBench.open(undefined), seed).run();
}

test.each(seedList('CONDENSED_SEEDS', { quick: 1, full: 30 }))('seed %i changes no result', async (seed) => {
  await expect(runTrial(seed)).resolves.toBeUndefined();
});

// oxlint-disable-next-line typescript/unbound-method
const { condensePart } = Condenser.prototype;
// oxlint-disable-next-line typescript/unbound-method
const { openScan } = PartitionBlocks.prototype;

test.each(
  Object.entries({
    'a range may cut a minute': () => vi.spyOn(Condenser.prototype, 'keepsIntervals').mockReturnValue(true),
    'a piece counts only its kept samples': () =>
      vi.spyOn(Condenser.prototype, 'condensePart').mockImplementation(function (this: Condenser, ...call) {
        const run = condensePart.apply(this, call);
        return run && { ...run, counts: run.counts.map((_, i) => i + 1) };
      }),
    'a deletion skips the minute blocks': () =>
      vi.spyOn(PartitionBlocks.prototype, 'openScan').mockImplementation(function (this: PartitionBlocks) {
        const blocks = this.blocks.map((block) => (block.minutes ? { ...block, tombstones: [] } : block));
        Object.assign(this, { blocks });
        return openScan.call(this);
      }),
  }),
)('the trial finds the planted bug: %s', { tags: ['full'] }, async (_bug, plant) => {
  plant();
  await expect(runTrial(1)).rejects.toThrow('wrong result');
});
