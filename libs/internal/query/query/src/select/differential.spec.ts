/** Queries over pages and the log must equal the same queries over series in memory, without kernels. */
import { SeededRandom } from '@ringwatch/kernel/fake';
import { evaluate, formatLabels, parse, type EvaluateOptions } from '@ringwatch/promql';
import { expect, test } from 'vitest';
import { IS_FULL } from '../../../../../../tools/services/seeds.mjs';
import { StoredSeries } from '../consumers/promql/select-series.ts';
import { QueryBench } from '../query-bench.suite.ts';
import { memorySourceOf, submitSamples, type Sample } from '../sample-bench.suite.ts';

const TARGETS: Sample[0][] = [
  { instance: 'web-1:9100', job: 'node' },
  { instance: 'web-1:9200', job: 'app', host: 'other' },
  { instance: 'web-1:9100', job: 'node', host_name: 'db-1' },
  { instance: 'db-4', job: 'ringwatch' },
  { host: 'web-4' },
  { job: 'batch' },
];
const METRICS: Sample[0][] = [
  { __name__: 'up' },
  { __name__: 'load' },
  { __name__: 'load', 'a.b': 'quote " and \\' },
  ...['0', '1', '2'].map((cpu) => ({ __name__: 'hits_total', cpu })),
];
const SERIES = TARGETS.flatMap((target) => METRICS.map((metric) => ({ ...metric, ...target })));
const SPECIAL = ['stale', 'stale', Number.NaN, Infinity, -Infinity] as const;
const EXPRESSIONS = [
  'load',
  'up',
  '{instance="web-1:9100"}',
  '{instance="web-1:9100", host_name=""}',
  '{host_name="db-1", job="node", cpu!~"1|2"}',
  'load{host="other"} or load{host="web-4", instance=""}',
  'load{"a.b"=~"quote.*"} offset 3m',
  'load @ end()',
  'timestamp(load)',
  'sum by (job) (load)',
  'count(up)',
  'max without (cpu) (hits_total)',
  'rate(hits_total[2m])',
  'sum by (instance) (increase(hits_total[12m]))',
  'count_over_time(load[45s])',
  'last_over_time(load[1m])',
  'min_over_time(load[3m]) + avg_over_time(load[3m])',
  'count_over_time(load[5m:20s])',
  'max_over_time(irate(hits_total[1m])[4m:30s])',
  'absent(up{job="batch"})',
];

/** Sums depend on the order of their terms in the last bits. */
async function resultOf(expression: string, options: EvaluateOptions): Promise<unknown> {
  const { value } = await evaluate(parse(expression), options);
  return ('series' in value ? value.series : []).map(({ labels, timestamps, values }) => [
    formatLabels(labels),
    timestamps.join(),
    Array.from(values, (one) => one.toPrecision(9)).join(),
  ]);
}

/** Scrapes of the last minutes with jitter, and some late samples, repeats and conflicts. */
function nextSamples(
  random: SeededRandom,
  sent: readonly Sample[],
  nowMs: number,
  scrapes: number,
): Sample[] {
  const below = (count: number): number => Math.floor(random.next() * count);
  const valueAt = (timeMs: number) => SPECIAL[below(40)] ?? (Math.floor(timeMs / 1_000) % 700) + below(9) / 8;
  const times = Array.from({ length: scrapes }, (_, i) => nowMs - 15_000 * (scrapes - 1 - i) - below(50));
  const scraped = times.flatMap((timeMs) =>
    SERIES.filter(() => below(10) > 0).map((labels): Sample => [labels, timeMs, valueAt(timeMs)]),
  );
  const late = sent
    .filter(() => below(sent.length) < 20)
    .map(([labels, timeMs]): Sample => [labels, timeMs - below(2) * below(9_000), valueAt(timeMs)]);
  return [...scraped, ...late];
}

const SETUPS = [
  ['local', 'local', 1],
  ['shared', 'routed', 2],
  ['local', 'routed', 3],
] as const;

test.each(SETUPS.slice(0, IS_FULL ? undefined : 2))(
  'a %s store and the %s reader, seed %i',
  { timeout: 120_000 },
  async (kind, reader, seed) => {
    const [bench, random, sent] = [new QueryBench(kind), new SeededRandom(seed), [] as Sample[]];
    for (const [round, waitSeconds] of [90, 5, 70, 0].entries()) {
      // The first half has time to be flushed, and the second half is only in the log.
      for (const seconds of [waitSeconds, 0]) {
        const samples = nextSamples(random, sent, Math.floor(bench.now * 1_000), sent.length === 0 ? 100 : 3);
        await submitSamples(bench, samples);
        sent.push(...samples);
        await bench.advance(seconds);
      }
      const [memory, endMs] = [memorySourceOf(sent), Math.floor(bench.now * 1_000)];
      const range = { startMs: endMs - 1_800_000, endMs, stepMs: round % 2 === 0 ? 37_001 : 450_000 };
      const queries = [
        ...EXPRESSIONS.map((text) => [text, range] as const),
        ...[...EXPRESSIONS, 'load[20m]', 'load[3m:7s]'].map((text) => [text, endMs] as const),
      ];
      for (const [text, time] of queries) {
        const context = bench.context(bench[reader]);
        const found = await resultOf(text, { source: new StoredSeries(context, undefined), time });
        const expected = await resultOf(text, { source: memory, time, usesKernels: false });
        expect(found, `round ${round}: ${text} at ${JSON.stringify(time)}`).toEqual(expected);
        expect(context.gaps).toEqual([]);
      }
    }
    expect(bench.samplePagesRead).toBeGreaterThan(0);
  },
);
