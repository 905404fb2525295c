import { EventEmitter } from 'node:events';
import type { SubscribeEvent } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { SeededRandom, settle } from '@ringwatch/kernel/fake';
import {
  decodeBlock,
  encodeBlock,
  LIMITS_CEILING,
  packValues,
  schemaOf,
  SchemaTable,
  type Report,
} from '@ringwatch/metrics';
import { reportsEntry } from '@ringwatch/partition';
import { EntryCache } from '@ringwatch/replica';
import { PartitionBench } from '@ringwatch/replica/fake';
import { afterEach, expect, test } from 'vitest';
import { soleSource } from './feed-source.suite.ts';
import { serveSubscription } from './subscription-stream.ts';

const open: PartitionBench[] = [];
afterEach(async () => {
  for (const bench of open.splice(0)) await bench.close();
});

/** A fake call whose reader decodes each message, as a gateway does. */
class FakeCall extends EventEmitter {
  readonly hostIds: string[] = [];
  readonly cursors: number[] = [];
  readonly #schemas = new SchemaTable();
  /** Returns the number of microtasks until the stream drains after a write; 0 for no backpressure. */
  drainsAfter = (): number => 0;
  write({ event }: SubscribeEvent): boolean {
    if (event?.$case === 'idle' && event.value.cursor) this.cursors.push(event.value.cursor.fromIndex);
    if (event?.$case === 'applied' || event?.$case === 'reset') {
      const { block } = event.value;
      if (block !== undefined)
        for (const { hostId } of decodeBlock(block, this.#schemas, LIMITS_CEILING)) this.hostIds.push(hostId);
    }
    let turns = this.drainsAfter();
    if (turns === 0) return true;
    const wait = (): void => {
      if (turns-- > 0) queueMicrotask(wait);
      else this.emit('drain');
    };
    wait();
    return false;
  }
}

function newBenches(count: number): PartitionBench[] {
  // Every second replica has no cache and reads from the log, which is slower.
  const benches = Array.from({ length: count }, (_, i) => {
    return new PartitionBench(i % 2 === 0 ? {} : { cache: new EntryCache(1) });
  });
  open.push(...benches);
  return benches;
}

/** Serves `call` from the first entry of each partition. */
function serve(
  call: FakeCall,
  benches: readonly PartitionBench[],
  cursors = benches.map((_, partition) => ({ partition, logId: 'memory', fromIndex: 1 })),
): Promise<void> {
  const source = soleSource(() => benches.map(({ replica }) => replica));
  return serveSubscription({ cursors, blocks: true }, call, source, new AbortController().signal);
}

function reportOf(hostId: string, timestamp: number, key: string): Report {
  const values = packValues([1]);
  return {
    hostId,
    timestamp,
    intervalMs: 0,
    labels: undefined,
    schema: schemaOf([key]),
    values,
    late: false,
  };
}

test('the subscriber receives a schema that first appeared in a duplicate', async () => {
  const [bench] = newBenches(1) as [PartitionBench];
  const { now } = bench;
  await bench.submit(reportOf('a', now, 'load1'));
  const cursor = { partition: 0, logId: 'memory', fromIndex: bench.reportsIndex + 1 };
  await bench.submit(reportOf('a', now, 'load1'), reportOf('b', now, 'load5'));
  await bench.submit(reportOf('c', now, 'load1'));
  const call = new FakeCall();
  const served = serve(call, [bench], [cursor]);
  await settle();
  call.emit('cancelled');
  await served;
  expect(call.hostIds).toEqual(['b', 'c']);
});

test('a heartbeat advances the cursor over an entry without events', async () => {
  const [bench] = newBenches(1) as [PartitionBench];
  for (let i = 0; i < 2; i++) await bench.submit(reportOf('a', Math.floor(bench.now), 'load1'));
  const duplicateIndex = bench.reportsIndex;
  const call = new FakeCall();
  const served = serve(call, [bench]);
  await settle();
  await bench.clock.advance(3_000);
  call.emit('cancelled');
  await served;
  expect(call.hostIds).toEqual(['a']);
  expect(call.cursors.at(-1)).toBeGreaterThan(duplicateIndex);
});

test('reports are delivered although another report of their entry has a lost schema', async () => {
  const [bench] = newBenches(1) as [PartitionBench];
  const reports = [reportOf('a', bench.now, 'load1'), reportOf('b', bench.now, 'load5')];
  const block = encodeBlock(reports, (hash) => hash === schemaOf(['load1']).hash);
  await bench.log.propose(reportsEntry(block, bench.clock.nowMs()));
  const call = new FakeCall();
  const served = serve(call, [bench]);
  await settle();
  call.emit('cancelled');
  await served;
  expect(call.hostIds).toEqual(['b']);
});

test.each([5, 7, 8, 9, 10])(
  'schema keys arrive before any message that omits them, seed %i',
  async (seed) => {
    const random = new SeededRandom(seed);
    const benches = newBenches(6);
    const submitSome = async (): Promise<void> => {
      const key = `m${Math.floor(random.next() * 1_000)}`;
      const some = benches.filter(() => random.next() < 0.6);
      await Promise.all(some.map((bench) => bench.submit(reportOf(`h${random.next()}`, bench.now, key))));
    };
    for (let i = 0; i < 10; i++) await submitSome();
    const call = new FakeCall();
    call.drainsAfter = () => Math.max(0, Math.floor(random.next() * 60) - 30);
    const served = serve(call, benches);
    for (let i = 0; i < 10; i++) await submitSome();
    await settle();
    call.emit('cancelled');
    await served;
    expect(call.hostIds.length).toBeGreaterThan(20);
  },
);

test('a lagging subscriber continues on the replica of an installed snapshot', async () => {
  const [before, after] = [new PartitionBench({ cache: new EntryCache(1) }), new PartitionBench()];
  open.push(before, after);
  for (const bench of [before, after]) await bench.submit(reportOf('a', bench.now, 'load1'));
  await after.submit(reportOf('b', after.now, 'load1'));
  // The log begins after the snapshot.
  before.log.read = async () => {
    await new Promise((resolve) => setImmediate(resolve));
    throw new Fault('out_of_range', 'the log begins later');
  };
  const replicas = [before.replica];
  const call = new FakeCall();
  const cursors = [{ partition: 0, logId: 'memory', fromIndex: 1 }];
  const source = soleSource(() => replicas);
  const served = serveSubscription({ cursors, blocks: true }, call, source, new AbortController().signal);
  await settle();
  replicas[0] = after.replica;
  const stopped = before.replica.stop(0);
  await before.clock.advance(5_000);
  await stopped;
  await settle();
  call.emit('cancelled');
  expect(call.hostIds).toEqual(['a', 'b']);
  await served;
});

test('a subscription that was cancelled before it is served ends at once', async () => {
  const call = Object.assign(new FakeCall(), { cancelled: true });
  const served = serve(call, newBenches(1)).then(() => 'ended');
  expect(await Promise.race([served, settle()])).toBe('ended');
});
