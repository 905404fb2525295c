import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import {
  Metadata,
  Server,
  ServerCredentials,
  status,
  type ServerUnaryCall,
  type ServerWritableStream,
} from '@grpc/grpc-js';
import { afterEach, describe, expect, test } from 'vitest';
import {
  HostStatus,
  MonitorServiceService,
  SampleFilter,
  type Cursor,
  type ListHostsReply,
  type ListHostsRequest,
  type SubscribeEvent,
  type SubscribeRequest,
} from '@ringwatch/contracts';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { DEFAULT_LIMITS, packValues, schemaOf, toWire } from '@ringwatch/metrics';
import { BrokerQueries } from './broker-queries.ts';
import type { PlainHost } from './plain-host.ts';
import { subscribe, type SubscriptionEvent } from './subscribe.ts';

type Answer = (error: { code: status; details: string } | null, reply?: ListHostsReply) => void;
type Stream = ServerWritableStream<SubscribeRequest, SubscribeEvent>;

interface Behaviour {
  readonly listHosts?: (answer: Answer) => void;
  readonly subscribe?: (call: Stream, connection: number) => void;
}

const opened: (() => void)[] = [];
afterEach(() => {
  for (const close of opened.splice(0)) close();
});

const REPLY: ListHostsReply = { hosts: [], nextAfter: '', total: 7, completeness: undefined };
const REQUEST: ListHostsRequest = { after: '', limit: 0, labels: {}, status: HostStatus.UNSPECIFIED };
const obey = (answer: Answer): void => answer(null, REPLY);

/** Starts a broker on a real socket. Returns its address and the requests that it receives. */
async function brokerThat({ listHosts = obey, subscribe: onSubscribe }: Behaviour) {
  const server = new Server();
  const asked = { queries: 0, wanted: [] as ListHostsRequest[], cursors: [] as (Cursor | undefined)[] };
  server.addService(MonitorServiceService, {
    getMetrics: () => undefined,
    getLatest: () => undefined,
    aggregateHosts: () => undefined,
    deleteHost: () => undefined,
    listHosts: (call: ServerUnaryCall<ListHostsRequest, ListHostsReply>, answer: Answer) => {
      asked.queries++;
      asked.wanted.push(call.request);
      listHosts(answer);
    },
    subscribe: (call: Stream) => {
      asked.cursors.push(call.request.cursors[0]);
      onSubscribe?.(call, asked.cursors.length);
    },
  });
  const port = await new Promise<number>((resolve, reject) => {
    const done = (error: Error | null, bound: number): void =>
      error === null ? resolve(bound) : reject(error);
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), done);
  });
  opened.push(() => server.forceShutdown());
  return { address: `127.0.0.1:${port}`, asked, stop: () => server.forceShutdown() };
}

function queriesTo(brokers: readonly { address: string }[], deadlineMs = 3_000): BrokerQueries {
  const queries = new BrokerQueries({ brokers: brokers.map((broker) => broker.address), deadlineMs });
  opened.unshift(() => queries.close());
  return queries;
}

describe('queries', () => {
  test('use the brokers in round-robin order', async () => {
    const brokers = [await brokerThat({}), await brokerThat({})];
    const queries = queriesTo(brokers);
    for (let i = 0; i < 6; i++) expect(await queries.listHosts(REQUEST)).toMatchObject({ total: 7 });
    expect(brokers.map((broker) => broker.asked.queries)).toEqual([3, 3]);
  });

  test('succeed while one of two brokers is down, whose breaker opens after five failures', async () => {
    const [gone, good] = [await brokerThat({}), await brokerThat({})];
    gone.stop();
    const queries = queriesTo([gone, good]);
    for (let i = 0; i < 14; i++) expect(await queries.listHosts(REQUEST)).toMatchObject({ total: 7 });
    expect(queries.states).toEqual({ [gone.address]: 'open', [good.address]: 'closed' });
  });

  test('succeed while two of three brokers are down, even after the retry budget is spent', async () => {
    let isInTrouble = true;
    const listHosts = (answer: Answer): void =>
      isInTrouble ? answer({ code: status.ABORTED, details: 'it moves' }) : obey(answer);
    const [one, two, good] = [await brokerThat({}), await brokerThat({}), await brokerThat({ listHosts })];
    const brokers = [one, two, good].map(({ address }) => address);
    const queries = new BrokerQueries({ brokers, random: { next: () => 0 } });
    opened.unshift(() => queries.close());
    for (const { stop } of [one, two]) stop();
    for (let i = 0; i < 100; i++) await queries.listHosts(REQUEST).catch(() => undefined);
    isInTrouble = false;
    await new Promise((resolve) => setTimeout(resolve, 1_000));
    for (let i = 0; i < 20; i++) expect(await queries.listHosts(REQUEST)).toMatchObject({ total: 7 });
  });

  test('try a broker with an open breaker if no other is available, as in a rolling restart', async () => {
    let away = 0;
    const turns = [0, 1].map((turn) => (answer: Answer) => {
      if (away === turn) answer({ code: status.UNAVAILABLE, details: 'stopping' });
      else obey(answer);
    });
    const brokers = await Promise.all(turns.map((listHosts) => brokerThat({ listHosts })));
    const [first, second] = brokers.map(({ address }) => address) as [string, string];
    const queries = new BrokerQueries({ brokers: [first, second], random: { next: () => 0.99 } });
    opened.unshift(() => queries.close());
    while (queries.states[first] === 'closed') await queries.listHosts(REQUEST);
    await new Promise((resolve) => setTimeout(resolve, 1_000));
    away = 1;
    for (let i = 0; i < 10; i++) expect(await queries.listHosts(REQUEST)).toMatchObject({ total: 7 });
  });

  test('list hosts as plain values, across all pages', async () => {
    const host = { firstSeenMs: 1_500, lastSeenMs: 2_500, intervalMs: 0, labels: {}, latestTimestamp: 1 };
    const statuses = [HostStatus.ONLINE, HostStatus.LATE, HostStatus.OFFLINE, HostStatus.UNSPECIFIED];
    const left = statuses.map((said, i) => ({ ...host, hostId: `h${i}`, status: said }));
    const broker = await brokerThat({
      listHosts: (answer) => {
        const hosts = left.splice(0, 3);
        answer(null, { ...REPLY, hosts, nextAfter: left.length > 0 ? 'h2' : '' });
      },
    });
    const found: PlainHost[] = [];
    for await (const each of queriesTo([broker]).hosts({ labels: { rack: 'r7' } })) found.push(each);
    expect(found.map((each) => each.status)).toEqual(['online', 'late', 'offline', 'unknown']);
    expect(found[0]).toMatchObject({ hostId: 'h0', firstSeen: 1.5, lastSeen: 2.5 });
    expect(broker.asked.wanted.map(({ after }) => after)).toEqual(['', 'h2']);
    expect(broker.asked.wanted[0]).toMatchObject({ labels: { rack: 'r7' }, status: HostStatus.UNSPECIFIED });
  });

  test('fail after the last host if a page omitted an unreachable partition', async () => {
    const missing = [{ what: 'recent', why: 'partition 3 has no reachable replica', cause: 'unreachable' }];
    const host = { firstSeenMs: 0, lastSeenMs: 0, intervalMs: 0, labels: {}, latestTimestamp: 1 };
    const hosts = [{ ...host, hostId: 'h0', status: HostStatus.ONLINE }];
    const completeness = { partial: true, missing, stalenessMs: 0 };
    const broker = await brokerThat({
      listHosts: (answer) => answer(null, { ...REPLY, hosts, nextAfter: '', completeness }),
    });
    const listed = queriesTo([broker]).hosts();
    expect((await listed.next()).value).toMatchObject({ hostId: 'h0' });
    await expect(listed.next()).rejects.toMatchObject({ reason: 'partition_unreachable' });
  });

  test('a frozen broker costs a third of a short deadline', async () => {
    // The kernel accepts connections for a stopped process, which then never responds.
    const frozen = createServer((socket) => opened.push(() => socket.destroy())).listen(0, '127.0.0.1');
    opened.push(() => frozen.close());
    await once(frozen, 'listening');
    const address = `127.0.0.1:${(frozen.address() as AddressInfo).port}`;
    expect(await queriesTo([{ address }, await brokerThat({})]).listHosts(REQUEST)).toMatchObject({
      total: 7,
    });
  });

  test('a slow broker that responds to probes is not abandoned', async () => {
    const slow = await brokerThat({ listHosts: (answer) => void setTimeout(() => obey(answer), 2_500) });
    const other = await brokerThat({});
    expect(await queriesTo([slow, other], 30_000).listHosts(REQUEST)).toMatchObject({ total: 7 });
    expect([slow.asked.queries, other.asked.queries]).toEqual([1, 0]);
  });

  test('an invalid query is not retried, and does not count against the broker', async () => {
    const refusing = await brokerThat({
      listHosts: (answer) => answer({ code: status.INVALID_ARGUMENT, details: 'no' }),
    });
    const queries = queriesTo([refusing]);
    for (let i = 0; i < 6; i++) {
      await expect(queries.listHosts(REQUEST)).rejects.toMatchObject({
        code: 'invalid_argument',
        detail: 'no',
      });
    }
    expect([refusing.asked.queries, queries.states[refusing.address]]).toEqual([6, 'closed']);
  });

  test('a partial response is retried elsewhere, and returned if none is complete', async () => {
    const completeness = { partial: true, missing: [], stalenessMs: 0 };
    const lacking = { listHosts: (answer: Answer) => answer(null, { ...REPLY, total: 3, completeness }) };
    const [one, other, whole] = [await brokerThat(lacking), await brokerThat(lacking), await brokerThat({})];
    expect(await queriesTo([one, other, whole]).listHosts(REQUEST)).toMatchObject({ total: 7 });
    expect(await queriesTo([one, other]).listHosts(REQUEST)).toMatchObject({ total: 3, completeness });
    expect([one.asked.queries, other.asked.queries]).toEqual([2, 2]);
  });

  test('at most three attempts are made', async () => {
    const unavailable = await brokerThat({
      listHosts: (answer) => answer({ code: status.UNAVAILABLE, details: 'no leader' }),
    });
    await expect(queriesTo([unavailable]).listHosts(REQUEST)).rejects.toMatchObject({
      code: 'unavailable',
      detail: 'no leader',
    });
    expect(unavailable.asked.queries).toBe(3);
  });
});

const load = schemaOf(['load1']);
const wire = (hostId: string, schema = load) => {
  const values = packValues(schema.keys.map(() => 2));
  return toWire([{ hostId, timestamp: 1, intervalMs: 0, labels: undefined, schema, values, late: false }]);
};
const place = { partition: 3, partitions: 1 };
const reset = (index: number, complete = true, httpPort = 7101): SubscribeEvent => ({
  event: { $case: 'reset', value: { ...place, logId: 'log-1', index, complete, httpPort, ...wire('a') } },
});
const applied = (index: number, complete = true, schema = load): SubscribeEvent => ({
  event: { $case: 'applied', value: { partition: 3, index, complete, ...wire('b', schema) } },
});
const idle: SubscribeEvent = { event: { $case: 'idle', value: {} } };

/** Collects events until `enough`, moving the clock in small steps beside the real socket. */
async function collect(
  address: string,
  enough: (events: readonly SubscriptionEvent[]) => boolean,
  clock = new FakeClock(),
): Promise<SubscriptionEvent[]> {
  const abort = new AbortController();
  const events: SubscriptionEvent[] = [];
  const reading = (async () => {
    const options = { brokers: [address], signal: abort.signal, clock, random: new SeededRandom(1) };
    for await (const event of subscribe(options)) events.push(event);
  })();
  while (!enough(events)) await clock.advance(5);
  abort.abort();
  await reading;
  expect(clock.pending).toBe(0);
  return events;
}

describe('subscribe', () => {
  test('skips the event that opens a stream of samples', async () => {
    const opening: SubscribeEvent = { event: { $case: 'idle', value: { streamsSamples: true } } };
    const { address } = await brokerThat({
      subscribe: (call) => {
        call.write(opening);
        call.write(reset(1));
      },
    });
    const samples = { ...SampleFilter.decode(new Uint8Array()), scope: ['*'] };
    const events = subscribe({ brokers: [address], samples, signal: new AbortController().signal });
    expect((await events.next()).value).toMatchObject({ kind: 'reset' });
    await events.return(undefined);
  });

  test("reports the broker's HTTP address, if the broker sends one", async () => {
    const broker = await brokerThat({
      subscribe: (call) => {
        call.write(reset(1));
        call.write(reset(2, true, 0));
      },
    });
    const events = await collect(broker.address, ({ length }) => length === 2);
    const httpAddress = broker.address.replace(/:\d+$/, ':7101');
    expect(events).toMatchObject([{ httpAddress }, { kind: 'reset', httpAddress: undefined }]);
  });

  test('resumes after the last event when the connection is lost', async () => {
    const broker = await brokerThat({
      subscribe: (call, connection) => {
        if (connection === 1) for (const event of [reset(5), applied(8), idle]) call.write(event);
        else call.write(applied(9));
        if (connection === 1) call.emit('error', { code: status.UNAVAILABLE, details: 'stopping' });
      },
    });
    const events = await collect(broker.address, (seen) =>
      seen.some((event) => event.kind === 'applied' && event.index === 9),
    );
    expect(events.map((event) => event.kind)).toEqual([
      'reset',
      'applied',
      'idle',
      'disconnected',
      'applied',
    ]);
    expect(broker.asked.cursors.slice(0, 2)).toEqual([
      undefined,
      { partition: 3, logId: 'log-1', fromIndex: 9 },
    ]);
    expect(events[1]).toMatchObject({ reports: [{ hostId: 'b', schema: { keys: ['load1'] } }] });
  });

  test("resumes from a heartbeat's cursor", async () => {
    const cursor = { partition: 3, logId: 'log-1', fromIndex: 20 };
    const broker = await brokerThat({
      subscribe: (call) => {
        call.write(reset(5));
        call.write({ event: { $case: 'idle', value: { cursor } } });
        call.end();
      },
    });
    const events = await collect(broker.address, () => broker.asked.cursors.length >= 2);
    expect(events[1]).toEqual({ kind: 'idle', reached: { partition: 3, index: 19 } });
    expect(broker.asked.cursors[1]).toEqual(cursor);
  });

  test('requests a new reset after an interrupted reset', async () => {
    const broker = await brokerThat({
      subscribe: (call, connection) => {
        call.write(reset(5, connection > 1));
        if (connection === 1) call.emit('error', { code: status.UNAVAILABLE, details: 'stopping' });
      },
    });
    await collect(broker.address, (seen) => seen.some((event) => event.kind === 'reset' && event.complete));
    expect(broker.asked.cursors.slice(0, 2)).toEqual([undefined, undefined]);
  });

  test('requests an index again if its parts were interrupted', async () => {
    const broker = await brokerThat({
      subscribe: (call, connection) => {
        const first = [reset(5), applied(6), applied(7, false)];
        for (const event of connection === 1 ? first : [applied(7, false), applied(7)]) call.write(event);
        if (connection === 1) call.emit('error', { code: status.UNAVAILABLE, details: 'stopping' });
        else if (connection === 2) call.end();
      },
    });
    await collect(broker.address, () => broker.asked.cursors.length === 3);
    expect(broker.asked.cursors.map((cursor) => cursor?.fromIndex)).toEqual([undefined, 7, 8]);
  });

  test('accepts reports that a broker accepted under raised limits', async () => {
    const wide = schemaOf(Array.from({ length: DEFAULT_LIMITS.metricsPerReportMax + 1 }, (_, i) => `m${i}`));
    const broker = await brokerThat({
      subscribe: (call) => {
        call.write(reset(5));
        call.write(applied(6, true, wide));
      },
    });
    const events = await collect(broker.address, (seen) => seen.length === 2);
    expect(events[1]).toMatchObject({ kind: 'applied', reports: [{ hostId: 'b' }] });
  });

  test('retries a broker with too many subscriptions after its retry hint', async () => {
    const metadata = new Metadata();
    metadata.set('ringwatch-retry-after-ms', '700');
    const refusal = { code: status.RESOURCE_EXHAUSTED, details: 'full', metadata };
    const broker = await brokerThat({
      subscribe: (call, connection) =>
        connection < 3 ? void call.emit('error', refusal) : void call.write(reset(5)),
    });
    const clock = new FakeClock();
    const events = await collect(broker.address, (seen) => seen.at(-1)?.kind === 'reset', clock);
    expect(events.map((event) => event.kind)).toEqual(['disconnected', 'disconnected', 'reset']);
    expect(events[0]).toMatchObject({ fault: { code: 'resource_exhausted', detail: 'full' } });
    expect(clock.monotonicMs()).toBeGreaterThanOrEqual(2 * 700);
  });

  test('abandons a silent stream and reconnects', async () => {
    const broker = await brokerThat({ subscribe: (call) => void call.write(reset(5)) });
    const events = await collect(broker.address, () => broker.asked.cursors.length === 2);
    expect(events.find((event) => event.kind === 'disconnected')).toMatchObject({
      fault: { reason: 'silent_stream' },
    });
    expect(broker.asked.cursors[1]).toEqual({ partition: 3, logId: 'log-1', fromIndex: 6 });
  });
});
