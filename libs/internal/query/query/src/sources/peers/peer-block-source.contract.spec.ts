/** A query returns the local result, wherever the pages of a peer end and whichever page fails. */
import { Fault } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { systemClock } from '@ringwatch/kernel/system';
import { parseSelector } from '@ringwatch/promql';
import { expect, test } from 'vitest';
import { importWithBug } from '../../../../../../../tools/services/planted-bug.mjs';
import { IS_FULL } from '../../../../../../../tools/services/seeds.mjs';
import { RollupBench } from '../../consumers/promql/rollup-bench.suite.ts';
import { minutely } from '../../consumers/typed/typed-bench.suite.ts';
import type { PartitionReader } from '../../port/partition-reader.ts';
import type { SealedPage } from '../../port/sealed-batch.ts';
import { servePeerRead } from '../../port/routing/peer-source.ts';
import { RoutedReader } from '../../port/routing/routed-reader.ts';
import { ask, PARTITIONS } from '../../query-bench.suite.ts';
import { submitSamples } from '../../sample-bench.suite.ts';
import { list, select } from '../../select/select.ts';
import { createSources } from '../../select/source-list.ts';
import { BatchWriter } from '../batch-codec.ts';
import { collectSeries } from '../listings.ts';
import type { Source } from '../source.ts';
import { PeerBlockSource } from './peer-block-source.ts';

const SOURCE = 'sources/peers/peer-block-source.ts';
const SEEDS = IS_FULL ? 60 : 30;
const ONLY_BLOCKS = { tiers: { chunks: 0, pages: 0 } };
const NO_SERIES = { batches: new BatchWriter().finish(), next: undefined };

async function open() {
  const bench = await RollupBench.open(undefined);
  const start = bench.hourAgo(6);
  const reports = ['a', 'b', 'c', 'd', 'e'].flatMap((hostId) =>
    minutely(hostId, start, 5, (minute) => ({ 'used{mount="a"}': -minute, 'used{mount="b"}': minute / 3 })),
  );
  await submitSamples(
    bench,
    reports.map(({ hostId, timestamp }) => [
      { __name__: 'used', instance: hostId },
      timestamp * 1_000,
      timestamp === start + 60 ? 'stale' : Infinity,
    ]),
  );
  await bench.submit(...reports);
  await bench.settle();
  const { history } = await bench.seal();
  const span = { startMs: start * 1_000, endMs: (start + 600) * 1_000 };
  const query = (reader: PartitionReader) => {
    const thread = bench.thread({}, reader, { holdBlocks: () => history.hold(), readsPeers: () => true });
    return ask(thread, { kind: 'query_range', expression: 'used', ...span, stepMs: 60_000, explain: true });
  };
  return { bench, span, history, query, runSealed: bench.runSealed };
}

/** @returns the first violation. */
async function simulate(
  { bench, span, history, runSealed }: Awaited<ReturnType<typeof open>>,
  Peers: typeof PeerBlockSource,
) {
  const read = async (peers?: Source) => {
    const options = { sources: createSources(undefined, undefined, peers), nowMs: () => bench.now * 1_000 };
    const context = bench.context(bench.routed, undefined, options);
    const all: string[] = [];
    for await (const batches of select(context, {
      ...span,
      matchers: parseSelector('used'),
      scope: undefined,
    }))
      for (const { labels, timestamps, values } of batches.flatMap(({ series }) => series))
        all.push(`${JSON.stringify(labels)} ${timestamps.join()} ${values.join()}`);
    return all.join();
  };
  const expected = await read();
  const skipsBlocks = { owner: 'another replica', generation: 0 };
  const ownMark = history.mark;
  /** The replica has sealed all rows, but not the end of the range. */
  const runHealthy: typeof runSealed = async (query, signal) => {
    const page = await runSealed(query, signal);
    return { ...page, unsealed: { partitions: page.covered, startMs: span.endMs, skipsBlocks: ownMark } };
  };
  const faults: Record<string, (page: SealedPage) => SealedPage> = {
    'a replica with a gap': (page) => ({ ...page, ...NO_SERIES, covered: [] }),
    'a replica that has not sealed': (page) => ({
      ...page,
      ...NO_SERIES,
      unsealed: { partitions: page.covered, startMs: span.startMs, skipsBlocks },
    }),
    'a refill': (page) => ({
      ...page,
      ...NO_SERIES,
      unsealed: {
        partitions: page.covered,
        startMs: span.startMs,
        skipsBlocks: { ...ownMark, generation: -1 },
      },
    }),
  };
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = new SeededRandom(seed);
    const [name, inject] = Object.entries(faults)[seed % 3] ?? expect.unreachable();
    const faultyCall = 1 + Math.floor(random.next() * 8);
    let calls = 0;
    let mayRestart = false;
    bench.runSealed = async (query, signal) => {
      calls++;
      if (calls !== faultyCall) return (name === 'a refill' ? runHealthy : runSealed)(query, signal);
      mayRestart = query.after !== undefined;
      return inject(await runSealed(query, signal));
    };
    const actual = await read(new Peers(random.next() * 1_500)).catch(String);
    if (mayRestart && actual.includes('no broker can continue')) continue;
    if (actual.startsWith('Error')) return `seed ${seed}: ${actual}`;
    if (actual !== expected)
      return `seed ${seed}: wrong series after ${name} on a ${mayRestart ? 'later' : 'first'} page`;
  }
  return undefined;
}

test('pages deliver each series once, or the query restarts', async () => {
  expect(await simulate(await open(), PeerBlockSource)).toBeUndefined();
});

test.each([
  [' || !keepsClaim(page, first)', '', /(has not sealed|a refill) on a later page/],
  ['unsealed.startMs < first.unsealed.startMs', 'false', 'a refill on a later page'],
  [
    'first.unsealed === undefined) return false',
    'first.unsealed === undefined) return true',
    'has not sealed on a later page',
  ],
  ['page?.covered.length !== partitions.length', 'page === undefined', 'with a gap on a later page'],
  ['uncovered.length > 0', 'false', 'with a gap on a first page'],
  ['if (unsealed !== undefined)', 'if (false)', /(has not sealed|a refill) on a first page/],
])('the model finds the planted bug in `%s`', { tags: ['full'] }, async (find, replace, violation) => {
  const planted = await importWithBug<{ PeerBlockSource: typeof PeerBlockSource }>(
    new URL('../../', import.meta.url),
    [SOURCE, find, replace],
    SOURCE,
  );
  expect(await simulate(await open(), planted.PeerBlockSource)).toMatch(violation);
});

test('a peer sends batches, and is scanned if it keeps failing between two pages', async () => {
  const { bench, query, runSealed } = await open();
  const { data } = await query(bench.local);
  expect(await query(bench.routed)).toMatchObject({ data, explanation: ONLY_BLOCKS });

  bench.runSealed = async (request, signal) => {
    if (request.after !== undefined) throw new Fault('unavailable', 'the broker is stopping');
    return runSealed({ ...request, pageBytes: 1 }, signal);
  };
  const scanned = await query(bench.routed);
  expect(scanned).toMatchObject({ data, warnings: [] });
  expect(scanned.explanation.tiers.chunks).toBeGreaterThan(0);
});

test('a query that loses one page starts again with batches', async () => {
  const { bench, query, runSealed } = await open();
  const { data } = await query(bench.local);
  let calls = 0;
  bench.runSealed = async (request, signal) => {
    calls++;
    if (calls === 2) throw new Fault('unavailable', 'the broker is stopping');
    return runSealed({ ...request, pageBytes: 1 }, signal);
  };
  expect(await query(bench.routed)).toMatchObject({ data, explanation: ONLY_BLOCKS });
});

test('the series that a consumer ignores do not count towards the limit of samples', async () => {
  const { bench, span } = await open();
  const countSamples = async (peers?: Source) => {
    const context = bench.context(bench.routed, undefined, {
      sources: createSources(undefined, undefined, peers),
    });
    const request = {
      ...span,
      matchers: parseSelector('used'),
      scope: undefined,
      origin: 'reported',
    } as const;
    const keys: string[] = [];
    for await (const batches of select(context, request, { wants: (_, key) => key === 'used{mount="b"}' }))
      keys.push(...batches.flatMap(({ series }) => series.map(({ key }) => key)));
    expect(keys).toEqual(Array.from({ length: 5 }, () => 'used{mount="b"}'));
    return context.samplesRead;
  };
  expect(await countSamples(new PeerBlockSource())).toBeLessThanOrEqual(await countSamples());
});

/** Reads every partition at one peer, as with `--query-source peer`. */
function avoidLocalReplicas({ local }: RollupBench): PartitionReader {
  const peer = { local, partitionCount: PARTITIONS, clock: systemClock };
  return new RoutedReader({
    ...peer,
    servesAll: () => false,
    replicasOf: () => [{ id: 'peer', address: 'peer', isLocal: false }],
    call: (_address, request, signal) => servePeerRead(peer, request, signal),
  });
}

test('a peer sends batches although its own queries avoid its replicas', async () => {
  const { bench, history, query } = await open();
  const { data } = await query(bench.local);
  const peer = bench.thread({}, avoidLocalReplicas(bench), { holdBlocks: () => history.hold() });
  bench.runSealed = (request, signal) => peer.run('sealed', request, signal);
  expect(await query(avoidLocalReplicas(bench))).toMatchObject({ data, explanation: ONLY_BLOCKS });
});

test.each([
  { failedCall: 0, reads: ['sealed 0,1', 'sealed 1'] },
  { failedCall: 1, reads: ['sealed 0,1', 'scan 0,1'] },
  { failedCall: 2, reads: ['sealed 0,1', 'sealed 1', 'scan 1'] },
])('a listing scans only the partitions whose page has failed: $reads', async ({ failedCall, reads }) => {
  const { bench, span, runSealed } = await open();
  const seen: string[] = [];
  const reader: PartitionReader = {
    read(read, context) {
      if (!('pasts' in read.request)) seen.push(`${read.kind} ${read.partitions.join()}`);
      return avoidLocalReplicas(bench).read(read, context);
    },
  };
  bench.runSealed = async (request, signal) => {
    if (seen.length === failedCall) throw new Fault('unavailable', 'the broker is stopping');
    return runSealed(request, signal);
  };
  const context = bench.context(reader, undefined, {
    sources: createSources(undefined, undefined, new PeerBlockSource(1)),
  });
  const listing = collectSeries(context);
  await list(context, [{ ...span, matchers: parseSelector('used'), scope: undefined }], listing);
  expect(listing.series.size).toBe(15);
  expect(seen).toEqual(reads);
});

test('the last replica serves its blocks after a loss of history, and reports the gap', async () => {
  const { bench, query } = await open();
  const { data } = await query(bench.local);
  for (const store of bench.stores) store.data = 'replaced';
  await bench.submit(
    ...['a', 'b', 'c', 'd', 'e'].flatMap((hostId) => minutely(hostId, bench.now, 1, () => ({ load1: 1 }))),
  );
  await bench.settle();
  for (const reader of [bench.local, bench.routed]) {
    const result = await query(reader);
    expect(result).toMatchObject({ data, explanation: ONLY_BLOCKS });
    expect(result.warnings.join()).toMatch(/lost/);
  }
});
