/** Two stores receive the same data, and one of them seals it. Every kind of query must agree. */
import { truncateSync } from 'node:fs';
import { join } from 'node:path';
import type { QueryRequest } from '@ringwatch/contracts';
import { SeededRandom } from '@ringwatch/kernel/fake';
import type { EmbeddedStore } from '@ringwatch/metrics-store';
import { expect, onTestFinished, test, vi } from 'vitest';
import { IS_FULL } from '../../../../../../tools/services/seeds.mjs';
import { RollupBench } from '../consumers/promql/rollup-bench.suite.ts';
import { DAY, HOUR } from '../consumers/typed/typed-bench.suite.ts';
import { ask, reportOf } from '../query-bench.suite.ts';
import { submitSamples, type Sample } from '../sample-bench.suite.ts';

/** Hours before the end of the data. */
const RANGES = IS_FULL
  ? [
      [31, 0],
      [4, 0],
      [20, 7],
    ]
  : [[16, 0]];
const EXPRESSIONS = [
  'load1',
  'up',
  'up{zone="z1"}',
  'node_load1',
  'queue{pod=~"p[1-4].*"}',
  '{instance="a"}',
  'tagged',
  'timestamp(load1)',
  'sum(rate(sent_total[30m]))',
  'max_over_time(queue[3h])',
  'count_over_time(load1[2h])',
  'count({__name__=~"q.+|l.+"})',
];

/**
 * `b` has fractions of milliseconds and a clashing label, and `c` stops reporting but has an imported twin.
 */
async function fill(bench: RollupBench, seed: number, times: readonly number[]) {
  const random = new SeededRandom(seed);
  const value = () => Math.floor(random.next() * 100);
  const samples = times.flatMap((time): Sample[] => [
    [
      { __name__: 'queue', instance: 'a', pod: `p${Math.floor(time / HOUR / 5) % 9}` },
      time * 1_000,
      value() < 3 ? 'stale' : value(),
    ],
    [{ __name__: 'queue', instance: 'd:9100', job: 'node' }, time * 1_000 + 7, value()],
    [{ __name__: 'load1', instance: 'c', job: 'ringwatch' }, time * 1_000 + 9, value()],
  ]);
  const reports = times.flatMap((time) => [
    reportOf(
      'a',
      time,
      { load1: value(), sent_total: time % 9_000, ...(value() < 50 && { rare: 1 }) },
      { zone: 'z1' },
    ),
    reportOf('b', time + 0.0004, { load1: value(), 'tagged{job="own"}': value() }),
    ...(time < bench.hourAgo(9) ? [reportOf('c', time, { load1: value(), up: value() % 2 })] : []),
  ]);
  await submitSamples(bench, samples);
  await bench.submit(...reports.map((report) => ({ ...report, intervalMs: 240_000 })));
}

function requestsAt(now: number, ranges: number[][]): Partial<QueryRequest>[] {
  return ranges.flatMap(([from = 0, to = 0]) => {
    const range = { startMs: (now - from * HOUR) * 1_000, endMs: (now - to * HOUR) * 1_000 - 1 };
    return [
      ...EXPRESSIONS.map((expression) => ({
        ...range,
        kind: 'query_range',
        stepMs: to === 0 ? 420_000 : 3_600_000,
        expression,
      })),
      { ...range, kind: 'labels' },
      ...['up', '{pod!=""}', '{instance=~"[bc]"}'].map((selector) => ({
        ...range,
        kind: 'series',
        selectors: [selector],
      })),
      ...['__name__', 'instance', 'pod', 'zone', 'job', 'exported_job'].map((name) => ({
        ...range,
        kind: 'label_values',
        name,
      })),
    ];
  });
}

test('sealing changes no result, with late data, a deletion and expiry', { timeout: 600_000 }, async () => {
  const plain = await RollupBench.open(undefined);
  const sealing = await RollupBench.open(undefined);
  const end = plain.hourAgo(0);
  // `npm test` keeps a part of the previous day, and the hours from shortly before the end of the retention.
  const times = Array.from({ length: 450 }, (_, i) => end - 30 * HOUR + i * 240).filter(
    (time) => IS_FULL || time < end - 28 * HOUR || time >= end - 14 * HOUR,
  );
  const inBoth = async (change: (bench: RollupBench) => Promise<unknown>) => {
    await Promise.all([plain, sealing].map(change));
    const now = Math.max(plain.now, sealing.now);
    for (const bench of [plain, sealing]) await bench.advance(now - bench.now);
  };
  await inBoth((bench) => fill(bench, 1, times).then(() => bench.settle()));
  const { history } = await sealing.seal();
  const holdBlocks = () => history.hold();
  const headSources = { partitions: sealing.hosted, retention: sealing.retention, servesAll: () => true };
  const clock = sealing.benchOf('a').clock;
  const reference = plain.thread();
  const threads = {
    'blocks and the head': sealing.thread({}, sealing.local, {
      holdBlocks,
      clock,
      headBytes: 2 ** 30,
      headSources,
    }),
    'blocks and the scans of a peer': sealing.thread({}, sealing.routed, { holdBlocks }),
    'blocks and the batches of a peer': sealing.thread({}, sealing.routed, {
      holdBlocks,
      readsPeers: () => true,
    }),
  };
  const { runSealed } = sealing;
  sealing.runSealed = (query, signal) => runSealed({ ...query, pageBytes: 2_000 }, signal);
  // `npm test` omits the scans, which only follow a peer's failure.
  const compared = Object.entries(threads).filter(([name]) => IS_FULL || !name.includes('scans'));
  let stages = 0;
  const compare = async (stage: string, ranges = RANGES) => {
    stages++;
    for (const [i, request] of requestsAt(end, ranges).entries()) {
      const expected = await ask(reference, request);
      // After the first stage of `npm test`, the threads take turns.
      const asked = compared.filter(
        (_, n) => IS_FULL || stages === 1 || n === (i + stages) % compared.length,
      );
      for (const [name, thread] of asked)
        expect(await ask(thread, request), `${stage}, ${name}: ${JSON.stringify(request)}`).toEqual(expected);
    }
    for (const seconds of [420, HOUR]) {
      const typed = async (bench: RollupBench) => [
        (await bench.stepped(end, -DAY, 0, { seconds })).plain,
        ...(await Promise.all(
          ['load1', 'queue', 'tagged{job="own"}', 'up'].map(
            async (metric) => (await bench.aggregate(end, -DAY, 0, { metric, stepSeconds: seconds })).values,
          ),
        )),
      ];
      expect(await typed(sealing), `${stage}: typed queries`).toEqual(await typed(plain));
    }
  };
  sealing.monitor = sealing.monitorOver(sealing.local, {}, threads['blocks and the head']);
  await compare('sealed');

  const late = times.filter((_, i) => i % 20 === 0).flatMap((time) => [time, time + 100]);
  await inBoth((bench) => fill(bench, 2, late));
  await compare('late data in the log');
  await inBoth((bench) => bench.settle());
  await sealing.seal();
  await compare('late data sealed');

  await inBoth(async (bench) => {
    await Promise.all([bench.benchOf('b').replica.writer.deleteHost('b'), bench.advance(0.002)]);
    await bench.submit(reportOf('b', bench.hourAgo(0) + 1, { load1: 1 }));
  });
  await compare('a host deleted and created again');

  await inBoth(async (bench) => {
    await bench.settle();
    for (const one of bench.benches) {
      one.clock.jumpWall(60 * HOUR * 1_000);
      await one.replica.follow();
      one.replica.lead();
    }
    if (bench === sealing) await bench.seal();
    await bench.settle();
  });
  // Without blocks, a listing counts rollups by whole days.
  await compare('partly expired', [[31, 0]]);
});

test('the query thread reads the blocks itself, and reports a corrupt block as a gap', async () => {
  const bench = await RollupBench.open(undefined);
  await fill(bench, 1, [bench.hourAgo(10)]);
  await bench.settle();
  const { history } = await bench.seal();
  const thread = bench.thread({}, bench.local, { holdBlocks: () => history.hold() });
  const request = {
    kind: 'query',
    expression: 'load1',
    endMs: bench.hourAgo(10) * 1_000 + 10,
    explain: true,
  };
  const { explanation } = await ask(thread, request);
  expect(Object.keys(explanation.reads)).toEqual(['pasts', 'blocks']);
  expect(explanation.tiers.blockBytes).toBeGreaterThan(0);
  const { folder } = (bench.history as EmbeddedStore).parts.database;
  for (const { name } of history.rawBlocks) truncateSync(join(folder, 'blocks', name));
  expect((await ask(thread, request)).warnings.join()).toMatch(/history block .* is corrupt/);
});

test('the blocks serve the sealed part of a recent range only if the head lacks it', async () => {
  const bench = await RollupBench.open(undefined);
  // At 35 minutes past the hour, the blocks end 95 minutes ago.
  const jumpMs = (bench.hourAgo(-1) + 35 * 60 - bench.now) * 1_000;
  for (const { clock } of bench.benches) clock.jumpWall(jumpMs);
  const now = vi.spyOn(Date, 'now').mockImplementation(() => bench.now * 1_000);
  onTestFinished(() => now.mockRestore());
  const time = bench.hourAgo(1) - 300;
  await fill(bench, 1, [time]);
  await bench.settle();
  const request = { expression: '{__name__=~"load1|up"}', endMs: time * 1_000 + 10, explain: true };
  const { data } = await ask(bench.thread(), request);
  const { history } = await bench.seal();
  const holdBlocks = () => history.hold();
  const withHead = (bytes: number) => bench.headThread(bytes, bench.hosted, bench.local, { holdBlocks });
  for (const thread of [withHead(0), withHead(1)]) {
    const result = await ask(thread, request);
    expect(result).toMatchObject({ data, explanation: { tiers: { chunks: 0, pages: 0 } } });
    expect(result.explanation.tiers.blockBytes).toBeGreaterThan(0);
  }
  const loaded = withHead(2 ** 30);
  expect((await ask(loaded, request)).data).toEqual(data);
  await loaded.servers[0]?.head?.loader.idle();
  const { explanation } = await ask(loaded, { ...request, expression: 'load1' });
  expect(explanation.tiers).toMatchObject({ chunks: 0, pages: 0, blockBytes: 0 });
  expect(explanation.tiers.headSamples).toBeGreaterThan(0);
});
