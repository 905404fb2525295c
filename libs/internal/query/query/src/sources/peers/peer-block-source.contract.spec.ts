/** A query returns the local result, wherever the pages of a peer end and whichever page fails. */
import { Fault } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { parseSelector } from '@ringwatch/promql';
import { expect, test } from 'vitest';
import { importWithBug } from '../../../../../../../tools/services/planted-bug.mjs';
import { RollupBench } from '../../consumers/promql/rollup-bench.suite.ts';
import { minutely } from '../../consumers/typed/typed-bench.suite.ts';
import type { PartitionReader } from '../../port/partition-reader.ts';
import type { SealedPage } from '../../port/sealed-batch.ts';
import { ask } from '../../query-bench.suite.ts';
import { submitSamples } from '../../sample-bench.suite.ts';
import { select } from '../../select/select.ts';
import { createSources } from '../../select/source-list.ts';
import { BatchWriter } from '../batch-codec.ts';
import type { Source } from '../source.ts';
import { PeerBlockSource } from './peer-block-source.ts';

const SOURCE = 'sources/peers/peer-block-source.ts';
const SEEDS = 40;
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
  return { bench, span, query, runSealed: bench.runSealed };
}

/** @returns the first violation. */
async function simulate(
  { bench, span, runSealed }: Awaited<ReturnType<typeof open>>,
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
  const faults: Record<string, (page: SealedPage) => SealedPage> = {
    'a replica with a gap': (page) => ({ ...page, ...NO_SERIES, covered: [] }),
    'a replica that has not sealed': (page) => ({
      ...page,
      ...NO_SERIES,
      unsealed: { partitions: page.covered, startMs: span.startMs, skipsBlocks },
    }),
  };
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = new SeededRandom(seed);
    const [name, inject] = Object.entries(faults)[seed % 2] ?? expect.unreachable();
    const faultyCall = 1 + Math.floor(random.next() * 8);
    let calls = 0;
    let mayRestart = false;
    bench.runSealed = async (query, signal) => {
      calls++;
      if (calls !== faultyCall) return runSealed(query, signal);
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
  [' || !keepsClaim(page, first)', '', 'has not sealed on a later page'],
  ['page?.covered.length !== partitions.length', 'page === undefined', 'with a gap on a later page'],
  ['uncovered.length > 0', 'false', 'with a gap on a first page'],
  ['if (unsealed !== undefined)', 'if (false)', 'has not sealed on a first page'],
])('the model finds the planted bug in `%s`', async (find, replace, violation) => {
  const planted = await importWithBug<{ PeerBlockSource: typeof PeerBlockSource }>(
    new URL('../../', import.meta.url),
    [SOURCE, find, replace],
    SOURCE,
  );
  expect(await simulate(await open(), planted.PeerBlockSource)).toContain(violation);
});

test('a peer sends batches, and is scanned if it is older or fails between two pages', async () => {
  const { bench, query, runSealed } = await open();
  const { data } = await query(bench.local);
  expect(await query(bench.routed)).toMatchObject({ data, explanation: { tiers: { chunks: 0, pages: 0 } } });

  const older: PartitionReader = {
    read(read, context) {
      if (read.kind !== 'sealed') return bench.routed.read(read, context);
      return bench.remote.read({ ...read, kind: 'unknown' as typeof read.kind }, context);
    },
  };
  bench.runSealed = async (request, signal) => {
    if (request.after !== undefined) throw new Fault('unavailable', 'the broker is stopping');
    return runSealed({ ...request, pageBytes: 1 }, signal);
  };
  for (const reader of [older, bench.routed]) {
    const scanned = await query(reader);
    expect(scanned).toMatchObject({ data, warnings: [] });
    expect(scanned.explanation.tiers.chunks).toBeGreaterThan(0);
  }
});
