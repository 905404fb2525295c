/** Subscriptions under crashes, hangs and moves: every report arrives once and in order. */
import { EventEmitter } from 'node:events';
import { isDeepStrictEqual } from 'node:util';
import { SampleFilter, type Cursor, type SubscribeEvent } from '@ringwatch/contracts';
import { settle } from '@ringwatch/kernel/fake';
import { decodeBlock, LIMITS_CEILING, SchemaTable } from '@ringwatch/metrics';
import { DISCARDED_SAMPLES, FakeTarget, loadReport, PartitionBench } from '@ringwatch/replica/fake';
import { HostSamples } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import { caseCount } from '../../../../../../../tools/services/seeds.mjs';
import { BROKERS, FaultyCluster } from '../../port/routing/faulty-cluster.suite.ts';
import { relayEvents, relaySamples } from '../relay-events.ts';
import { serveSubscription, type SubscriptionSource } from '../subscription-stream.ts';

const PARTITIONS = 3;
const SEEDS = caseCount(20);
const TIMEOUT = { timeout: 120_000 };
const SAMPLES = { ...SampleFilter.decode(new Uint8Array()), scope: ['*'], metricNames: ['wanted'] };

class SampleTarget extends FakeTarget {
  override samples = DISCARDED_SAMPLES;
}

class Subscriber extends EventEmitter {
  readonly hostIds = Array.from({ length: PARTITIONS }, (): string[] => []);
  readonly unreachable = new Set<number>();
  readonly reached = new Set<number>();
  isSlow = false;
  readonly #schemas = new SchemaTable();

  write({ event }: SubscribeEvent): boolean {
    if (event?.$case === 'idle' && event.value.unreachablePartition !== undefined)
      this.unreachable.add(event.value.unreachablePartition);
    if ((event?.$case === 'applied' || event?.$case === 'reset') && event.value.block !== undefined)
      for (const { hostId } of decodeBlock(event.value.block, this.#schemas, LIMITS_CEILING))
        this.hostIds[event.value.partition]?.push(hostId);
    if (event?.$case === 'applied')
      for (const { hostId } of event.value.samples?.series ?? [])
        this.hostIds[event.value.partition]?.push(hostId);
    if (event?.$case === 'idle' && event.value.cursor !== undefined)
      this.reached.add(event.value.cursor.partition);
    return !this.isSlow;
  }
}

interface Scenario {
  readonly tamper?: (cursor: Cursor) => Cursor;
  readonly blocks?: boolean;
  readonly servesAll?: boolean;
  readonly samples?: SampleFilter;
  readonly onlySnapshots?: boolean;
}

function subscribeTo(cluster: FaultyCluster, scenario: Scenario = {}) {
  const { tamper = (cursor) => cursor, blocks = true, samples, onlySnapshots } = scenario;
  const { cutOff } = cluster;
  /** The replica of a broker that is cut off stays at the start of the log. */
  const stale = new PartitionBench({ clock: cluster.clock, defer: queueMicrotask });
  const benches = Array.from(
    { length: PARTITIONS },
    () => new PartitionBench({ clock: cluster.clock, defer: queueMicrotask, target: new SampleTarget() }),
  );
  const brokerOf = (id: string) => ({
    partitionCount: PARTITIONS,
    clock: cluster.clock,
    feedOf: (at: number) =>
      cluster.tenures[at]?.has(id) === true
        ? (cutOff.has(id) ? stale : benches[at])?.replica.reader.feed
        : undefined,
    isLeaderless: () => cutOff.has(id),
  });
  const source: SubscriptionSource = {
    ...brokerOf('self'),
    servesAll: () => scenario.servesAll === true,
    replicasOf: cluster.replicasOf,
    relay: (id, cursor, signal, { samples: filter, onlySnapshots } = {}) =>
      cluster.transmit(
        id,
        filter === undefined
          ? relayEvents({ ...brokerOf(id), onlySnapshots }, tamper(cursor), signal)
          : relaySamples(brokerOf(id), tamper(cursor), filter, signal),
      ),
    httpPort: () => 0,
  };
  const [subscriber, sent] = [new Subscriber(), benches.map((): string[] => [])];
  const served = serveSubscription(
    { cursors: [], blocks, samples, onlySnapshots },
    subscriber,
    source,
    new AbortController().signal,
  );
  const send = async (partition: number): Promise<void> => {
    const hostId = `host-${partition}-${sent[partition]?.length}`;
    sent[partition]?.push(hostId);
    const bench = benches[partition] as PartitionBench;
    await cluster.finish(bench.send(loadReport(hostId, bench.now)));
    const host = new HostSamples(hostId);
    for (const key of ['wanted', 'other']) host.add(key, cluster.clock.nowMs(), 1);
    await cluster.finish(bench.replica.writer.submitSamples({ hosts: [host], metadata: [] }));
  };
  const close = async (): Promise<void> => {
    subscriber.emit('cancelled');
    await cluster.finish(Promise.all([served, ...[stale, ...benches].map((bench) => bench.close())]));
  };
  return { benches, subscriber, sent, send, close };
}

/** @returns the first seed with a lost, repeated or reordered report. */
async function simulate(scenario?: Scenario): Promise<number | undefined> {
  for (let seed = 0; seed < SEEDS; seed++) {
    const cluster = new FaultyCluster(seed, PARTITIONS);
    const { subscriber, sent, send, close } = subscribeTo(cluster, scenario);
    await settle();
    cluster.faultRate = 0.05;
    const steps: (() => unknown)[] = [
      () => cluster.move(cluster.pick([0, 1, 2]), cluster.pick(BROKERS)),
      () => cluster.failures.delete(cluster.pick(BROKERS)),
      () => (subscriber.isSlow = !subscriber.isSlow) || subscriber.emit('drain'),
      () => cluster.clock.advance(1_500),
    ];
    for (let step = 0; step < 40; step++) {
      await send(cluster.pick([0, 1, 2]));
      await cluster.pick(steps)();
    }
    [cluster.faultRate, subscriber.isSlow] = [0, false];
    cluster.failures.clear();
    subscriber.emit('drain');
    await cluster.clock.advance(10_000);
    await close();
    if (!isDeepStrictEqual(subscriber.hostIds, sent)) return seed;
  }
  return undefined;
}

test('every report arrives once and in order', TIMEOUT, async () => {
  expect(await simulate()).toBeUndefined();
});

test('every selected sample arrives once and in order', TIMEOUT, async () => {
  expect(await simulate({ samples: SAMPLES })).toBeUndefined();
});

test.for<[string, number]>([
  ['a relay resumes one entry late', 1],
  ['a relay resumes one entry early', -1],
])('the simulation finds the planted bug: %s', { ...TIMEOUT, tags: ['full'] }, async ([, offset]) => {
  const tamper = (cursor: Cursor) => ({
    ...cursor,
    fromIndex: cursor.fromIndex && cursor.fromIndex + offset,
  });
  expect(await simulate({ tamper })).toBeDefined();
  expect(await simulate({ tamper, samples: SAMPLES })).toBeDefined();
});

test('an unreachable partition is named, and the other partitions continue', async () => {
  const cluster = new FaultyCluster(1, PARTITIONS);
  cluster.tenures[0]?.clear();
  const { subscriber, send, close } = subscribeTo(cluster);
  for (const partition of [0, 1, 2]) await send(partition);
  await close();
  expect([...subscriber.unreachable]).toEqual([0]);
  expect(subscriber.hostIds).toEqual([[], ['host-1-0'], ['host-2-0']]);
});

test.for([
  { holders: ['b', 'c', 'd'], cutOff: ['b', 'c'], hostIds: ['host-0-0'], unreachable: [] },
  { holders: ['self', 'c', 'd'], cutOff: ['self'], hostIds: ['host-0-0'], unreachable: [] },
  { holders: ['self', 'c'], cutOff: ['self', 'c'], hostIds: [], unreachable: [0] },
])('a feed leaves the replicas $cutOff, which have no leader', async ({ holders, cutOff, ...expected }) => {
  const cluster = new FaultyCluster(1, PARTITIONS);
  for (const tenure of cluster.tenures) tenure.set('e', {});
  cluster.tenures[0] = new Map(holders.map((id) => [id, {}]));
  for (const id of cutOff) cluster.cutOff.add(id);
  const { subscriber, send, close } = subscribeTo(cluster);
  await send(0);
  await cluster.clock.advance(5_000);
  await close();
  expect({ hostIds: subscriber.hostIds[0], unreachable: [...subscriber.unreachable] }).toEqual(expected);
});

test.for<Scenario>([{}, { samples: SAMPLES }, { onlySnapshots: true }])(
  'a broker that serves all partitions names them while they are cut off or stopped',
  async (scenario) => {
    const cluster = new FaultyCluster(1, PARTITIONS);
    for (const tenure of cluster.tenures) tenure.set('self', {});
    const { benches, subscriber, close } = subscribeTo(cluster, { servesAll: true, ...scenario });
    await settle();
    cluster.cutOff.add('self');
    await cluster.clock.advance(2_500);
    expect(subscriber.unreachable.size).toBe(0);
    await cluster.clock.advance(3_000);
    expect(subscriber.unreachable.size).toBe(PARTITIONS);
    for (const set of [cluster.cutOff, subscriber.unreachable, subscriber.reached]) set.clear();
    await cluster.clock.advance(2_000);
    expect(subscriber.reached.size).toBe(PARTITIONS);
    benches[1]?.replica.reader.feed.end();
    await cluster.clock.advance(1_000);
    await close();
    expect([...subscriber.unreachable]).toEqual([1]);
  },
);

test.for(['self', 'b'])('the replica on %s sends snapshots every 30 s, if it has changed', async (holder) => {
  const cluster = new FaultyCluster(1, PARTITIONS);
  cluster.tenures[0] = new Map([[holder, {}]]);
  const { subscriber, send, close } = subscribeTo(cluster, { onlySnapshots: true });
  await cluster.clock.advance(1_000);
  await send(0);
  await cluster.clock.advance(25_000);
  expect(subscriber.hostIds[0]).toEqual([]);
  await cluster.clock.advance(10_000);
  expect(subscriber.hostIds[0]).toEqual(['host-0-0']);
  await cluster.clock.advance(40_000);
  await close();
  expect(subscriber.hostIds[0]).toEqual(['host-0-0']);
  expect(subscriber.unreachable).not.toContain(0);
});

test('the merged stream names an unreachable partition', async () => {
  const cluster = new FaultyCluster(1, PARTITIONS);
  cluster.tenures[1]?.clear();
  const { subscriber, close } = subscribeTo(cluster, { blocks: false });
  await settle();
  await cluster.clock.advance(3_000);
  await close();
  expect([...subscriber.unreachable]).toEqual([1]);
});
