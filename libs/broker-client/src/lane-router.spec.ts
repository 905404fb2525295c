import { createServer, type AddressInfo } from 'node:net';
import {
  ChannelCredentials,
  Server,
  ServerCredentials,
  type sendUnaryData,
  type ServerDuplexStream,
} from '@grpc/grpc-js';
import {
  IngestServiceService,
  RoutingServiceService,
  type Batch,
  type BatchAck,
  type GetLeadersReply,
} from '@ringwatch/contracts';
import { partitionOf } from '@ringwatch/hash-ring';
import { silentLogger } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { Block, packValues, schemaOf } from '@ringwatch/metrics';
import { afterEach, expect, test } from 'vitest';
import { IngestStream, type IngestStreamOptions } from './ingest-stream.ts';
import { KnownBrokers } from './known-brokers.ts';
import { leaderMapOf } from './leader-map.ts';

const SOON = { timeout: 30_000 };
/** One host in each of two partitions. */
const [A, B] = [0, 1].map((partition) =>
  Array.from({ length: 20 }, (_, i) => `h${i}`).find((id) => partitionOf(id, 2) === partition),
) as [string, string];

const closers: (() => void)[] = [];
afterEach(() => {
  for (const close of closers.splice(0).toReversed()) close();
});

class Broker {
  readonly server = new Server();
  readonly reports: { hostId: string; timestamp: number }[] = [];
  address = '';
  clusterId = 'c';
  /** The address of each partition's leader. */
  leaders: readonly string[] = [];
  mapRequests = 0;
  openStreams = 0;
  /** While set, acknowledgements are queued here. */
  withheld: (() => void)[] | undefined;
  isLeaderless = false;
  isForwarding = false;

  static async start({ isBehindProxy = false } = {}): Promise<Broker> {
    const broker = new Broker();
    const { server } = broker;
    server.addService(IngestServiceService, { push: broker.#push });
    if (!isBehindProxy) server.addService(RoutingServiceService, { getLeaders: broker.#getLeaders });
    const port = await new Promise<number>((resolve) => {
      server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_, bound) => resolve(bound));
    });
    broker.address = `127.0.0.1:${port}`;
    closers.push(() => server.forceShutdown());
    return broker;
  }

  get hosts(): string[] {
    return [...new Set(this.reports.map(({ hostId }) => hostId))];
  }

  readonly #getLeaders = (_: unknown, respond: sendUnaryData<GetLeadersReply>): void => {
    this.mapRequests++;
    const { clusterId, leaders } = this;
    const members = { addresses: [...leaders] };
    respond(null, { clusterId, members, addresses: [...leaders], leaders: leaders.map((__, i) => i + 1) });
  };

  readonly #push = (call: ServerDuplexStream<Batch, BatchAck>): void => {
    this.openStreams++;
    call.once('cancelled', () => this.openStreams--);
    call.on('data', ({ sequence, block: bytes }: Batch) => {
      const block = new Block(bytes as Buffer);
      for (let at = block.start; at < block.end; at = block.next(at))
        this.reports.push({ hostId: block.hostIdAt(at), timestamp: block.timestampAt(at) });
      const fault = { index: 0, code: 'unavailable', reason: 'not_leader', detail: '', retryAfterMs: 0 };
      const faults = this.isLeaderless ? [fault] : [];
      const ack = {
        sequence,
        accepted: block.count - faults.length,
        duplicates: 0,
        late: 0,
        faults,
        applied: [],
        forwarded: this.isForwarding,
      };
      if (this.withheld === undefined) call.write(ack);
      else this.withheld.push(() => call.write(ack));
    });
  };
}

/** Starts a configured broker and the leaders of two partitions. */
async function start(options: Partial<IngestStreamOptions> = {}) {
  const [seed, a, b] = await Promise.all([Broker.start(), Broker.start(), Broker.start()]);
  const setLeaders = (...leaders: string[]): void => {
    for (const broker of [seed, a, b]) broker.leaders = leaders;
  };
  setLeaders(a.address, b.address);
  const clock = new FakeClock();
  const settings = {
    brokers: [seed.address],
    key: 'k',
    clock,
    random: new SeededRandom(1),
    ackTimeoutMs: 1e9,
  };
  const stream = new IngestStream({ ...settings, ...options });
  closers.push(() => stream.close());
  const report = {
    intervalMs: 0,
    labels: undefined,
    schema: schemaOf(['x']),
    values: packValues([1]),
    late: false,
  };
  let now = 0;
  const send = async (...hostIds: string[]): Promise<number> => {
    const timestamp = ++now;
    return (await stream.send(hostIds.map((hostId) => ({ ...report, hostId, timestamp })))).accepted;
  };
  /** Sends until `isDone`, one minute apart, so that the map is refreshed. */
  const sendUntil = async (isDone: () => boolean, ...hostIds: string[]): Promise<void> => {
    const step = async (): Promise<boolean> => {
      await clock.advance(60_000);
      expect(await send(...hostIds)).toBe(hostIds.length);
      return isDone();
    };
    await expect.poll(step, SOON).toBe(true);
  };
  return { seed, a, b, setLeaders, clock, stream, send, sendUntil };
}

test('a batch is split by leader, and the unused configured broker is disconnected', async () => {
  const { seed, a, b, stream, sendUntil } = await start();
  await sendUntil(() => a.hosts.length > 0 && b.hosts.length > 0 && seed.openStreams === 0, A, B);
  expect([a.hosts, b.hosts]).toEqual([[A], [B]]);
  expect([stream.state.kind, stream.disconnects]).toEqual(['connected', 0]);
});

test('a sender with one host keeps one connection, which follows the leader', async () => {
  const { seed, a, b, setLeaders, sendUntil } = await start();
  const openStreams = () => [seed, a, b].map((broker) => broker.openStreams).join();
  await sendUntil(() => openStreams() === '0,1,0' && a.hosts.length > 0, A);
  expect(b.mapRequests).toBe(0);
  setLeaders(b.address, a.address);
  await sendUntil(() => openStreams() === '0,0,1' && b.hosts.length > 0, A);
});

test('the batches of a leader that dies go to the configured broker, oldest first', async () => {
  const { seed, a, stream, send, sendUntil } = await start();
  await sendUntil(() => a.hosts.length > 0, A);
  const withheld: (() => void)[] = (a.withheld = []);
  const sent = [send(A), send(A), send(A)];
  await expect.poll(() => withheld.length, SOON).toBe(3);
  a.server.forceShutdown();
  expect(await Promise.all([...sent, send(A)])).toEqual([1, 1, 1, 1]);
  const first = a.reports.at(-3)?.timestamp as number;
  expect(seed.reports.slice(-4).map(({ timestamp }) => timestamp - first)).toEqual([0, 1, 2, 3]);
  expect(stream.disconnects).toBe(1);
});

test('a report does not overtake an earlier report of its host when the route changes', async () => {
  const { seed, a, send, sendUntil } = await start();
  await sendUntil(() => seed.mapRequests > 1, B);
  const withheld: (() => void)[] = (seed.withheld = []);
  const sent = [send(A), send(A)];
  await expect.poll(() => withheld.length, SOON).toBe(2);
  withheld.shift()?.(); // The stream now opens the direct lane, while one batch is unacknowledged.
  await expect.poll(() => a.mapRequests, SOON).toBe(1);
  await new Promise((resolve) => setTimeout(resolve, 200));
  sent.push(send(A));
  await new Promise((resolve) => setTimeout(resolve, 200));
  expect(a.reports).toEqual([]);
  seed.withheld = undefined;
  for (const acknowledge of withheld) acknowledge();
  expect(await Promise.all(sent)).toEqual([1, 1, 1]);
});

test('an address that never responds, or that belongs to another cluster, delays no batch', async () => {
  const { seed, b, setLeaders, stream, send, sendUntil } = await start();
  let connections = 0;
  const silent = createServer((socket) => {
    connections++;
    closers.push(() => socket.destroy());
    socket.on('error', () => undefined);
  }).on('error', () => undefined);
  await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
  closers.push(() => silent.close());
  setLeaders(`127.0.0.1:${(silent.address() as AddressInfo).port}`, b.address);
  b.clusterId = 'other';
  await sendUntil(() => connections > 0 && b.mapRequests > 1, A, B);
  const before = seed.reports.length;
  for (let i = 0; i < 20; i++) await send(A, B);
  expect([seed.reports.length - before, b.reports, stream.disconnects]).toEqual([40, [], 0]);
});

test('a broker that cannot reach its leader is left for the configured broker', async () => {
  const { seed, a, clock, send, sendUntil } = await start();
  await sendUntil(() => a.hosts.length > 0, A);
  a.isLeaderless = true;
  const before = seed.reports.length;
  const attempts = a.reports.length;
  const withheld: (() => void)[] = [];
  a.withheld = withheld;
  const sent = send(A);
  await expect.poll(() => withheld.length, SOON).toBe(1);
  // The broker waits this long for a leader. The probe that the delay causes has a longer timeout.
  await clock.advance(2_500);
  withheld[0]!();
  expect(await sent).toBe(1);
  expect([seed.reports.length - before, a.reports.length - attempts]).toEqual([1, 1]);
});

test('a broker that begins to forward causes one early request for the map', async () => {
  const { a, clock, send, sendUntil } = await start();
  await sendUntil(() => a.hosts.length > 0, A);
  // The response follows that of any request for the map.
  await send(A);
  const before = a.mapRequests;
  a.isForwarding = true;
  for (let i = 0; i < 10; i++) {
    await send(A);
    await clock.advance(1_000);
  }
  expect(a.mapRequests - before).toBe(1);
});

test('a broker without the rpc receives every report', async () => {
  const old = await Broker.start({ isBehindProxy: true });
  const { stream, sendUntil } = await start({ brokers: [old.address] });
  await sendUntil(() => old.reports.length >= 20, A, B);
  expect([stream.state.kind, stream.disconnects]).toEqual(['connected', 0]);
});

test('with directWrites off, the stream never requests the map', async () => {
  const { seed, a, sendUntil } = await start({ directWrites: false });
  await sendUntil(() => seed.reports.length >= 5, A);
  expect([seed.mapRequests, a.mapRequests]).toEqual([0, 0]);
});

test('only a host and port is usable, and a loopback address only if a local broker advertised it', () => {
  const addresses = ['b1:7102', '[fd00::1]:7102', '127.0.0.1:7102', 'unix:1', 'dns://x/b:1', 'b1', ''];
  const reply = { clusterId: 'c', addresses, leaders: [1, 2, 3, 4, 5, 6, 7, 8, 0] };
  const usable = (source: string) => leaderMapOf(reply, source)?.leaders.filter((one) => one !== undefined);
  expect(usable('lb:443')).toEqual(addresses.slice(0, 2));
  expect(usable('localhost:7102')).toEqual(addresses.slice(0, 3));
  expect(leaderMapOf({ ...reply, leaders: [] }, 'lb:443')).toBeUndefined();
});

test('a sender learns only the reachable members of its cluster, and keeps them in an outage', async () => {
  const { seed, a, b, setLeaders, clock } = await start();
  const stopped = await Broker.start();
  stopped.server.forceShutdown();
  b.clusterId = 'other';
  setLeaders(...[seed, a, b, stopped].map(({ address }) => address));
  const known = new KnownBrokers({
    brokers: [seed.address],
    credentials: ChannelCredentials.createInsecure(),
    key: 'k',
    clock,
    random: new SeededRandom(1),
    logger: silentLogger,
  });
  const { signal } = new AbortController();
  await known.refresh(signal);
  expect(known.list()).toEqual([seed.address, a.address]);
  seed.server.forceShutdown();
  b.clusterId = 'c';
  await known.refresh(signal);
  expect(known.list()).toContain(b.address);
  for (const { server } of [a, b]) server.forceShutdown();
  expect(await known.refresh(signal)).toBe(false);
  expect(known.list()).toHaveLength(3);
});
