/** Queries with push-down return exactly what one broker returns from scans. */
import { isDeepStrictEqual } from 'node:util';
import { QueryRequest } from '@ringwatch/contracts';
import { toFault } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { describe, expect, test } from 'vitest';
import { caseCount, seedList } from '../../../../../../../tools/services/seeds.mjs';
import { QueryBench, reportOf } from '../../query-bench.suite.ts';
import { histogramOf, submitSamples, type HistogramSample, type Sample } from '../../sample-bench.suite.ts';
import type { QueryThread } from '../../thread/query-thread.ts';
import { PushingCluster, type ClusterOptions } from './pushing-cluster.suite.ts';

const SEEDS = seedList('PUSH_DOWN_SEEDS', { quick: 1, full: 50 });
const TIMEOUT = { timeout: 60_000 };
const HOSTS = 10;
const SCRAPES = 10;
const SCRAPE_MS = 30_000;
const FLEET_SUM = 'sum by (mode) (rate(cpu_total[2m]))';
/** More than the result of a small query, at each broker. */
const LARGE = { expression: 'sum by (instance, mode) (cpu_total)', stepMs: 30, noCache: true };

const OPERANDS = [
  'cpu_total',
  'cpu_total{mode=~"u.*r"} offset 1m',
  'cpu_total @ end()',
  'rate(cpu_total[2m])',
  'rate(level[2m])',
  'quantile_over_time(2, level[2m])',
  'max_over_time(irate(cpu_total[2m])[2m:20s])',
  'clamp_max(level, 2) > 0',
  '-level',
  'level / level',
  'time() - timestamp(level)',
  'cpu_total * on (instance) group_left () level',
  'level > scalar(avg(level))',
  'wild',
  'split',
  'sum_over_time(split[3m])',
  'node_load1',
  'avg_over_time(up[3m])',
  '{instance="m1:9100"}',
  'abs({mode="", job="node"})',
  'missing',
];
const OUTER = [
  'sum(#)',
  'sum by (mode) (#)',
  'avg without (instance) (#)',
  'min(#)',
  'max by (instance) (#)',
  'count by (__name__) (#)',
  'group(#)',
  'stddev(#)',
  'topk(3, #)',
  'bottomk by (mode) (2, #)',
  'quantile(0.3, #)',
  'count_values("value", #)',
  'avg(sum by (instance) (#))',
  'min_over_time(sum(#)[2m:30s])',
  'sort_desc(#)',
  '(#) or topk(1, up)',
  'absent(#)',
];

class Trial {
  readonly bench = new QueryBench();
  readonly single = this.bench.thread({}, this.bench.local, { hasAliases: () => true });
  readonly cluster: PushingCluster;
  readonly #random: SeededRandom;

  private constructor(seed: number, options: ClusterOptions) {
    this.#random = new SeededRandom(seed);
    this.cluster = new PushingCluster(this.bench, options);
  }

  static async start(options: ClusterOptions = {}, seed = 1): Promise<Trial> {
    const trial = new Trial(seed, options);
    for (let scrape = 0; scrape < SCRAPES; scrape++) await trial.#write(scrape);
    return trial;
  }

  get nowMs(): number {
    return Math.floor(this.bench.now / 10) * 10_000;
  }

  async ask(
    request: Partial<QueryRequest>,
    thread = this.cluster.threadOf('a'),
    signal = new AbortController().signal,
  ) {
    const kind = (request.stepMs ?? 0) > 0 ? 'query_range' : 'query';
    const range = { kind, startMs: this.nowMs - SCRAPES * SCRAPE_MS, endMs: this.nowMs };
    const whole = { ...QueryRequest.decode(Buffer.alloc(0)), ...range, ...request };
    const { data, end } = await thread.run('prometheus', whole, signal);
    return { data: Buffer.concat(data).toString(), ...end };
  }

  /** Checks the result, and returns the explanation. */
  async explain(request: Partial<QueryRequest>) {
    const { explanation = '', ...result } = await this.ask({ ...request, explain: true });
    expect(result).toEqual(await this.ask(request, this.single));
    return JSON.parse(explanation);
  }

  /** Returns the first query whose outcome differs from that of one broker. */
  async findDifference(): Promise<object | undefined> {
    for (const operand of OPERANDS) {
      const picked = Array.from({ length: caseCount(3) }, () => this.#pick(OUTER));
      for (const outer of ['#', 'sum(#)', ...picked]) {
        this.cluster.failsAfter.set('b', this.#pick([0, 1, 2, Infinity]));
        const request = {
          expression: outer.replace('#', operand),
          stepMs: this.#pick([0, 10_000, 70_000]),
          lookbackMs: this.#pick([0, 20_000]),
          onlyHosts: this.#pick([undefined, undefined, { patterns: ['m1', 'm2', 'm3', 'agent*'] }]),
        };
        const found = await this.#outcomes(request, this.cluster.threadOf('a'));
        const expected = await this.#outcomes(request, this.single);
        if (!isDeepStrictEqual(found, expected)) return { request, found, expected };
      }
    }
    return undefined;
  }

  /** As a query and as a rule. A scan reads more samples than a head. */
  async #outcomes(
    request: Partial<QueryRequest> & { expression: string },
    thread: QueryThread,
  ): Promise<unknown[]> {
    const rule = { expression: request.expression, timeMs: this.nowMs, samplesMax: 1_000, templates: [] };
    const samples = thread.run('rule', rule, new AbortController().signal).then((result) => result.samples);
    const outcomes = [this.ask(request, thread), samples];
    return Promise.all(outcomes.map((outcome) => outcome.catch((error: unknown) => toFault(error).detail)));
  }

  async #write(scrape: number): Promise<void> {
    await this.bench.advance(SCRAPE_MS / 1_000);
    const { nowMs } = this;
    const samples: Sample[] = [];
    const reports = [];
    for (let host = 0; host < HOSTS; host++) {
      const add = (labels: Sample[0], value: Sample[2]): void => {
        if (this.#random.next() < 0.9)
          samples.push([{ job: 'node', instance: `m${host}:9100`, ...labels }, nowMs, value]);
      };
      for (const mode of ['user', 'idle'])
        add({ __name__: 'cpu_total', mode }, ((scrape % 7) + this.#random.next()) * 10 ** (host - 4));
      add({ __name__: 'level' }, this.#pick([0, 1, 1, 2, 3, 'stale'] as const));
      add({ __name__: 'wild' }, this.#pick([1e100, -1e100, 1e50, -1e50, 0.1]));
      add({ __name__: 'node_load1' }, this.#random.next());
      // An imported series belongs to its instance without the port, and a reported series to the whole id.
      if (scrape % 2 === 0) add({ __name__: 'split', job: 'ringwatch', instance: `agent${host}:1` }, scrape);
      else
        reports.push(
          reportOf(`agent${host}:1`, nowMs / 1_000, { split: scrape, load1: this.#random.next() }),
        );
    }
    await this.bench.submit(...reports);
    await submitSamples(this.bench, samples);
  }

  #pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.#random.next() * items.length)] as T;
  }
}

test.each(SEEDS)(
  'seed %i: results equal those of one broker, while calls fail midway',
  TIMEOUT,
  async (seed) => {
    const trial = await Trial.start({}, seed);
    expect(await trial.findDifference()).toBeUndefined();
    const count = (kind: string): number => trial.cluster.calls.filter((one) => one === kind).length;
    expect(count('fragment')).toBeGreaterThan(2 * count('scan'));
  },
);

describe('the comparison finds a replica that', { tags: ['full'] }, () => {
  test.each<[string, ClusterOptions]>([
    ['ignores the scope', { query: () => ({ scope: undefined }) }],
    ['ignores the lookback', { query: () => ({ lookbackMs: 300_000 }) }],
    ['ignores aliases', { query: () => ({ hasAliases: false }) }],
    ['reads all partitions', { query: () => ({ partitions: [0, 1] }) }],
    ['names no owners', { query: () => ({ needsOwners: false }) }],
    ['drops warnings', { result: () => ({ warnings: [] }) }],
    ['drops infos', { result: () => ({ infos: [] }) }],
  ])('%s', TIMEOUT, async (_, bug) => {
    const trial = await Trial.start(bug);
    expect(await trial.findDifference()).toBeDefined();
  });

  test('conceals split series', async () => {
    const trial = await Trial.start({ result: () => ({ targets: new Uint8Array() }) });
    const request = { expression: 'count(split)' };
    expect(await trial.ask(request)).not.toEqual(await trial.ask(request, trial.single));
  });
});

test('a fleet sum takes one call, and its explanation includes the reads of all brokers', async () => {
  const trial = await Trial.start();
  const { pushDown, series, samples, tiers } = await trial.explain({ expression: FLEET_SUM });
  expect(trial.cluster.calls).toEqual(['fragment']);
  expect({ pushDown, series }).toEqual({ pushDown: { results: 2, declined: [] }, series: 2 * HOSTS });
  expect(tiers.headSamples).toBe(samples);
});

test('the result cache keeps the steps of a pushed query', async () => {
  const trial = await Trial.start();
  const request = { expression: FLEET_SUM, stepMs: 10_000 };
  expect(await trial.explain(request)).toMatchObject({
    resultCache: { outcome: 'miss' },
    pushDown: { results: 2 },
  });
  expect(await trial.explain(request)).toMatchObject({ resultCache: { outcome: 'hit' } });
});

test.each<[string, Partial<QueryRequest>, ClusterOptions]>([
  ['split_series', { expression: 'count(split)' }, {}],
  ['order_dependent', { expression: 'sum(wild)', stepMs: 10_000 }, { limits: { seriesMax: HOSTS } }],
  ['fragment_too_large', LARGE, { limits: { memoryBytesMax: 24 * 2 ** 20 } }],
])('scans replace a fragment that is declined with %s', async (reason, request, options) => {
  const trial = await Trial.start(options);
  expect((await trial.explain(request)).pushDown.declined).toEqual([reason]);
});

describe('native histograms', () => {
  test.each([
    ['wait', ['order_dependent']],
    ['max(wait or level)', ['order_dependent']],
    ['histogram_quantile(0.5, sum(rate(wait[2m])))', ['order_dependent']],
    ['avg(sum by (instance) (wait))', ['order_dependent']],
    ['count(wait)', []],
    ['sum(histogram_sum(wait * 2))', []],
  ])('%s equals the result of one broker, and is declined with %j', async (expression, declined) => {
    const trial = await Trial.start();
    for (const agoMs of [SCRAPE_MS, 0]) {
      const samples = Array.from({ length: HOSTS }, (_, host): HistogramSample => {
        const labels = { __name__: 'wait', job: 'app', instance: `m${host}:9100` };
        return [labels, trial.nowMs - agoMs, histogramOf(host, 1, agoMs === 0 ? 9 : 1)];
      });
      await submitSamples(trial.bench, samples);
    }
    expect((await trial.explain({ expression })).pushDown.declined).toEqual(declined);
    expect((await trial.ask({ expression })).data).toContain('"metric"');
  });
});

test('the limit of series applies to the sum over all brokers', async () => {
  const trial = await Trial.start({ limits: { seriesMax: 2 * HOSTS - 1 } });
  await expect(trial.ask({ expression: FLEET_SUM })).rejects.toThrow('--query-series-max');
});

test('a partition without a reachable replica is a gap', async () => {
  const trial = await Trial.start();
  trial.cluster.failsAfter.set('b', 0).set('d', 1);
  const { completeness } = await trial.ask({ expression: FLEET_SUM });
  expect(completeness).toMatchObject({ partial: true, missing: [{ cause: 'unreachable' }] });
});

test("a replica's gaps and staleness reach the response", async () => {
  const gaps = [{ what: 'history', why: 'a page is corrupt', cause: 'corrupt' }] as const;
  const trial = await Trial.start({ result: () => ({ gaps, stalenessMs: 7 }) });
  const { completeness } = await trial.ask({ expression: FLEET_SUM });
  expect(completeness).toMatchObject({ partial: true, missing: gaps, stalenessMs: 7 });
});

test(
  'large queries that hold the only slots of two brokers do not wait for each other',
  TIMEOUT,
  async () => {
    const trial = await Trial.start({ limits: { concurrencyMax: 1 } });
    const expression = 'count(sum by (instance, mode) (last_over_time(cpu_total[1s:2ms])))';
    const request = { ...LARGE, expression, explain: true };
    const results = await Promise.all(['a', 'b'].map((id) => trial.ask(request, trial.cluster.threadOf(id))));
    for (const { explanation = '' } of results)
      expect(JSON.parse(explanation)).toMatchObject({
        reads: { fragment: { count: 2 } },
        pushDown: { declined: [] },
      });
  },
);

test('cancelling a query stops its fragments', async () => {
  const trial = await Trial.start();
  const caller = new AbortController();
  const endless = { expression: 'sum(quantile_over_time(0.5, cpu_total[5m:1ms]))', stepMs: 30 };
  const result = trial.ask(endless, undefined, caller.signal);
  await expect.poll(() => trial.cluster.threadOf('b').active).toBe(1);
  caller.abort();
  await expect(result).rejects.toMatchObject({ code: 'cancelled' });
  for (const id of ['a', 'b']) await expect.poll(() => trial.cluster.threadOf(id).active).toBe(0);
});
