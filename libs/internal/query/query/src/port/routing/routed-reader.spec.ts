/** Routed reads under crashes, hangs and moves: every response is complete or names its gaps. */
import { isDeepStrictEqual } from 'node:util';
import type { ReadRequest, StreamMetricsEvent } from '@ringwatch/contracts';
import { parseSelector } from '@ringwatch/promql';
import type { Missing, ReplicaReader } from '@ringwatch/replica';
import { describe, expect, test } from 'vitest';
import { seedCount } from '../../../../../../../tools/services/seeds.mjs';
import { readHostPage } from '../../consumers/typed/host-listings.ts';
import { reduceSteps } from '../../consumers/typed/step-engine.ts';
import { HOUR, TypedBench } from '../../consumers/typed/typed-bench.suite.ts';
import { PARTITIONS, reportOf } from '../../query-bench.suite.ts';
import { selectHosts } from '../../select/host-selection.ts';
import { metricsEvents } from '../../service/metrics-events.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { scanTables } from '../../sources/windows/scan-tables.ts';
import { LocalReader } from '../local/local-reader.ts';
import type { PartitionReader, Read } from '../partition-reader.ts';
import type { ScanBatch } from '../scan-batch.ts';
import { decodeWire, encodeWire } from '../wire-format.ts';
import { BROKERS, FaultyCluster } from './faulty-cluster.suite.ts';
import { servePeerRead } from './peer-source.ts';
import { RoutedReader } from './routed-reader.ts';

const HOSTS = Array.from({ length: 28 }, (_, i) => `host-${i}`);
/** Enough for several batches of every kind, and for hosts that span the batches of a scan. */
const HOURS = 8;
const SEEDS = seedCount('ROUTING_SEEDS', { quick: 5, full: 40 });
const TIMEOUT = { timeout: 120_000 };

interface Bug {
  readonly request?: (request: object) => object;
  readonly batch?: (batch: ScanBatch) => object;
  readonly ignoresDrops?: boolean;
}

async function fleet(): Promise<TypedBench & { origin: number }> {
  const bench = new TypedBench();
  const origin = bench.hourAgo(HOURS + 1);
  const times = Array.from({ length: HOURS * 6 }, (_, i) => origin + 600 * i);
  await bench.store(
    HOSTS.flatMap((host, i) =>
      times.map((time) => reportOf(host, time, { load: 10 ** (i - 9) / (time % 97 || 1) })),
    ),
  );
  return Object.assign(bench, { origin });
}

class RoutedCluster extends FaultyCluster {
  readonly reader: PartitionReader;
  /** The brokers that have scanned a partition. */
  readonly scanners = new Set<string>();
  readonly lostUntil = new Map<string, number>();
  readonly behind = new Set<string>();

  constructor(
    private readonly bench: TypedBench,
    seed: number,
    private readonly bug: Bug = {},
  ) {
    super(seed, PARTITIONS);
    const [{ clock, replicasOf }, partitionCount] = [this, PARTITIONS];
    const locals = new Map(BROKERS.map((id) => [id, this.#localOf(id)]));
    const tamper = (wire: ReadRequest): ReadRequest =>
      bug.request ? { ...wire, request: encodeWire(bug.request(decodeWire(wire.request) as object)) } : wire;
    const routed = new RoutedReader({
      partitionCount,
      replicasOf,
      clock: {
        after: clock.after.bind(clock),
        monotonicMs: () => clock.monotonicMs(),
        nowMs: () => bench.now * 1_000,
      },
      local: locals.get('self') as LocalReader,
      servesAll: () => false,
      call: (id, wire, signal) => {
        const peer = { local: locals.get(id) as LocalReader, partitionCount, clock };
        return this.transmit(id, servePeerRead(peer, tamper(wire), signal));
      },
    });
    this.reader = {
      async *read(read: Read, context: Parameters<PartitionReader['read']>[1]) {
        for await (const batch of routed.read(read, context)) yield bug.batch?.(batch as ScanBatch) ?? batch;
      },
    } as PartitionReader;
  }

  #localOf(id: string): LocalReader {
    const tenureOf = (partition: number) => this.tenures[partition]?.get(id);
    const partitions = {
      replica: (partition: number) => this.#replicaOf(id, partition),
      catchUp: async () => [],
      tenureOf: this.bug.ignoresDrops === true ? () => this : tenureOf,
    };
    return new LocalReader(partitions, this.clock, setImmediate);
  }

  /** A view of the bench's replica, whose scans end early once the broker has dropped it. */
  #replicaOf(id: string, partition: number): ReplicaReader {
    const replica = this.bench.hosted.replica(partition);
    const isDropped = (): boolean => {
      this.scanners.add(id);
      if (this.random.next() < this.faultRate / 500) this.move(partition, id);
      return this.tenures[partition]?.has(id) !== true;
    };
    const scan: ReplicaReader['scan'] = async function* (request) {
      for await (const part of replica.scan(request)) {
        if (isDropped()) return;
        yield part;
      }
    };
    const flush = new Proxy(replica.flush, {
      get: (target, name): unknown => {
        if (name === 'isTargetBehind') return this.behind.has(id);
        if (name === 'lostUntil') return this.lostUntil.get(id);
        return Reflect.get(target, name);
      },
    });
    return Object.assign(Object.create(replica) as ReplicaReader, { scan, flush });
  }
}

/** Each query returns rows that start with a host id. */
type Row = readonly [hostId: string, ...rest: unknown[]];
type Query = (context: QueryContext, range: { start: number; end: number }) => Promise<Row[]>;

const scanWith =
  (content: 'samples' | 'reports'): Query =>
  async (context, range) => {
    const rows: Row[] = [];
    const request = { ...range, matchers: parseSelector('load'), content };
    for await (const { host, series } of scanTables(context, { ...request, unit: 's' }))
      rows.push([host.hostId, series.map(({ timestamps, values }) => [[...timestamps], [...values]])]);
    return rows;
  };

const stepsOf =
  (tiers: 'summaries' | 'rollups'): Query =>
  async (context, range) => {
    const rows: Row[] = [];
    const emit = (_: string, step: number, value: number, hostId: string) =>
      void rows.push([hostId, step, value]);
    const intervals = { windows: tiers === 'summaries', hours: tiers === 'rollups' };
    const query = { ...range, intervals, metrics: ['load'], stepSeconds: HOUR, emit };
    for (const group of (await selectHosts(context, { metrics: ['load'] })).cohorts)
      await reduceSteps(context, { ...query, group, aggregationOf: () => 'avg' });
    return sorted(rows);
  };

const QUERIES: readonly Query[] = [
  scanWith('samples'),
  scanWith('reports'),
  stepsOf('summaries'),
  stepsOf('rollups'),
  async (context) =>
    (await readHostPage(context, { after: '', limit: 0 })).hosts.map(({ hostId }) => [hostId]),
  async (context, { start, end }) => {
    const ranges = HOSTS.flatMap((hostId) =>
      [0, 1, 2, 3].map((i) => ({
        hostId,
        partition: context.partitionOf(hostId),
        start: start + i * HOUR,
        end,
      })),
    );
    const rows: Row[] = [];
    for await (const { results } of context.read('reports', { ranges, metrics: [], pick: 'first', limit: 1 }))
      rows.push(...results.map(({ hostId, reports }): Row => [hostId, reports.rows[0]?.timestamp]));
    return sorted(rows);
  },
];

function sorted(rows: readonly Row[]): Row[] {
  return rows.toSorted((a, b) => a.join().localeCompare(b.join()));
}

function namedPartitions(gaps: readonly Missing[]): number[] {
  return gaps.flatMap(({ why }) => /^partitions? ([\d, ]+) ha/.exec(why)?.[1]?.split(', ').map(Number) ?? []);
}

/** @returns the first violation, or else the number of partial responses. */
async function simulate(bug?: Bug): Promise<string | number> {
  const bench = await fleet();
  const range = { start: bench.origin, end: bench.origin + HOURS * HOUR };
  const expected = await Promise.all(QUERIES.map((query) => query(bench.context(), range)));
  let partial = 0;
  for (let seed = 0; seed < SEEDS * QUERIES.length; seed++) {
    const cluster = new RoutedCluster(bench, seed, bug);
    cluster.faultRate = cluster.pick([0.1, 0.2, 0.4]);
    const [context, kind] = [bench.context(cluster.reader), seed % QUERIES.length];
    const rows = await cluster.finish((QUERIES[kind] as Query)(context, range));
    const named = namedPartitions(context.gaps);
    const vouched = (all: readonly Row[] = []) =>
      all.filter(([id]) => !named.includes(context.partitionOf(id)));
    if (!isDeepStrictEqual(vouched(rows), vouched(expected[kind]))) return `seed ${seed}: wrong rows`;
    const hasHealthy = (partition: number) =>
      cluster
        .replicasOf(partition)
        .slice(0, 1)
        .some(({ id }) => !cluster.everFailed.has(id));
    if (named.some(hasHealthy)) return `seed ${seed}: a gap despite a healthy replica`;
    if (named.length > 0) partial++;
  }
  return partial;
}

test(
  'every response equals that of a single broker, except in the partitions that it names',
  TIMEOUT,
  async () => {
    const partial = await simulate();
    expect(partial).toEqual(expect.any(Number));
    expect(partial).toBeGreaterThan(5);
    expect(partial).toBeLessThan((SEEDS * QUERIES.length) / 2);
  },
);

test.for<[string, Bug]>([
  ['a resumed scan repeats hosts', { request: (request) => ({ ...request, exceptHostIds: [] }) }],
  [
    'the parts of an interrupted host are kept',
    { batch: (batch) => ({ ...batch, discardsOpenHost: false }) },
  ],
  ['an unreachable partition is not named', { batch: (batch) => ({ ...batch, gaps: [] }) }],
  ['a dropped replica completes its read', { ignoresDrops: true }],
])('the simulation finds the planted bug: %s', { ...TIMEOUT, tags: ['full'] }, async ([, bug]) => {
  expect(await simulate(bug)).toMatch(/: wrong rows$/);
});

describe('a routed reader', () => {
  /** Both partitions are on the first three brokers. */
  async function start() {
    const bench = await fleet();
    const cluster = new RoutedCluster(bench, 1);
    for (const holders of cluster.tenures) {
      holders.clear();
      for (const id of BROKERS.slice(0, 3)) holders.set(id, {});
    }
    const scannersOf = async (from: number) => {
      cluster.scanners.clear();
      await cluster.finish(
        scanWith('samples')(bench.context(cluster.reader), { start: from, end: from + 1 }),
      );
      return [...cluster.scanners];
    };
    return { bench, cluster, scannersOf };
  }

  test('uses a replica with a history gap only for later times, or if no replica has more', async () => {
    const { bench, cluster, scannersOf } = await start();
    const { origin } = bench;
    cluster.lostUntil.set('self', origin + 300).set('b', origin + 100);
    expect(await scannersOf(origin + 600)).toEqual(['self']);
    expect(await scannersOf(origin)).toEqual(['c']);
    cluster.failures.set('c', 'crashed');
    expect(await scannersOf(origin)).toEqual(['b']);
  });

  test('avoids a replica whose store a trim has passed', async () => {
    const { bench, cluster, scannersOf } = await start();
    cluster.behind.add('self').add('b');
    expect(await scannersOf(bench.origin)).toEqual(['c']);
  });

  test('waits for a hung peer once, and uses it again when it responds', async () => {
    const { bench, cluster, scannersOf } = await start();
    for (const holders of cluster.tenures) holders.delete('self');
    cluster.failures.set('b', 'hung');
    expect(await scannersOf(bench.origin)).toEqual(['c']);
    const startMs = cluster.clock.monotonicMs();
    await scannersOf(bench.origin);
    expect(cluster.clock.monotonicMs() - startMs).toBeLessThan(3_000);
    cluster.failures.clear();
    await cluster.clock.advance(15_000);
    expect(await scannersOf(bench.origin)).toEqual(['b']);
  });

  test('retries the last replica after a pause, and skips it once it is known to hang', async () => {
    const { bench, cluster, scannersOf } = await start();
    for (const holders of cluster.tenures) holders.delete('self');
    cluster.failures.set('b', 'crashed').set('c', 'hung');
    cluster.clock.after(2_000, () => cluster.failures.delete('c'));
    expect(await scannersOf(bench.origin)).toEqual(['c']);
    cluster.failures.set('c', 'hung');
    expect(await scannersOf(bench.origin)).toEqual([]);
    const startMs = cluster.clock.monotonicMs();
    expect(await scannersOf(bench.origin)).toEqual([]);
    expect(cluster.clock.monotonicMs() - startMs).toBeLessThan(3_000);
  });

  test('fails a query of one host of an unreachable partition, and a stream names the gap', async () => {
    const { bench, cluster } = await start();
    cluster.tenures[1]?.clear();
    const [kept = '', lost = ''] = [0, 1].map((at) =>
      HOSTS.find((id) => bench.context().partitionOf(id) === at),
    );
    const [monitor, range] = [
      bench.monitorOver(cluster.reader),
      { start: bench.origin, end: bench.origin + 1 },
    ];
    const request = { hostId: lost, when: { $case: 'range', value: range }, metrics: [], limit: 0 } as const;
    const fault = { code: 'unavailable', reason: 'partition_unreachable' };
    await expect(monitor.getHost({ hostId: lost })).rejects.toMatchObject(fault);
    await expect(monitor.getMetrics(request)).rejects.toMatchObject(fault);
    await expect(
      monitor.getMetrics({ ...request, steps: { seconds: 60, aggregations: [] } }),
    ).rejects.toMatchObject(fault);
    const stream = { hostIds: [kept, lost], range, metrics: [], labels: {} };
    const events: StreamMetricsEvent[] = [];
    for await (const event of metricsEvents(monitor, stream, new AbortController().signal))
      events.push(event);
    expect(events.flatMap(({ reports }) => reports)).toMatchObject([{ hostId: kept }]);
    expect(events.at(-1)?.completeness?.missing).toMatchObject([
      { why: expect.stringContaining('partition 1 has no') },
    ]);
  });
});
