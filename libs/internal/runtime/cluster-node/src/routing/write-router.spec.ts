/** Routes writes between real gRPC servers. The partition is one replica that any node can lead. */
import {
  ChannelCredentials,
  Server,
  ServerCredentials,
  type handleUnaryCall,
  type ServerDuplexStream,
} from '@grpc/grpc-js';
import { CLUSTER_VERSION, ControlState } from '@ringwatch/cluster';
import {
  PeerServiceService,
  type DeleteHostRequest,
  type DescribeHostRequest,
  type ForwardSamplesRequest,
  type Part,
  type PartOutcome,
} from '@ringwatch/contracts';
import { LeaderCheck } from '@ringwatch/ingest';
import { Fault, silentLogger, toFault } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { systemClock } from '@ringwatch/kernel/system';
import { Block, encodeBlock, packValues, schemaOf, SchemaTable, type Selection } from '@ringwatch/metrics';
import { PartitionState, type RetireHost } from '@ringwatch/partition';
import { EntryCache, PartitionReplica } from '@ringwatch/replica';
import { DISCARDED_SAMPLES, FakeTarget, MemoryLog } from '@ringwatch/replica/fake';
import { HostSamples } from '@ringwatch/samples';
import { afterEach, expect, test } from 'vitest';
import { PeerChannels } from './peer-channels.ts';
import { Peers } from './peers.ts';
import { createRouting, type Routing } from './routing.ts';

const NODES = [1, 2, 3, 4];
const QUOTAS = { newHostsPerHourMax: 1_000, newSchemasPerHostHourMax: 100 };
const GRPC_CODES: Readonly<Record<string, number>> = { not_found: 5, unavailable: 14 };
const closers: (() => unknown)[] = [];
afterEach(() => Promise.all(closers.splice(0).map(async (close) => close())));

function newReplica(): PartitionReplica {
  const log = new MemoryLog();
  const replica = new PartitionReplica({
    clock: systemClock,
    random: new SeededRandom(1),
    logger: silentLogger,
    state: new PartitionState(QUOTAS),
    log,
    target: Object.assign(new FakeTarget(), { samples: DISCARDED_SAMPLES }),
    cache: new EntryCache(),
    defer: (run) => void setImmediate(run),
    settings: () => QUOTAS,
  });
  log.replica = replica;
  replica.start();
  replica.lead();
  closers.push(() => replica.stop(0));
  return replica;
}

/** One partition with replicas on nodes 2, 3 and 4. Node 1 holds nothing. */
class Cluster {
  leader = 2;
  readonly hosting = new Set([2, 3, 4]);
  readonly frozen = new Set<number>();
  /** The parts that a frozen node serves when it resumes. */
  readonly unserved: (() => void)[] = [];
  /** The nodes that received a part, in order. */
  readonly visited: number[] = [];
  readonly replica = newReplica();
  readonly clock = new FakeClock();
  readonly servers = new Map<number, Server>();
  readonly #addresses = new Map<number, string>();
  readonly #routings = new Map<number, Routing>();

  static async start(): Promise<Cluster> {
    const cluster = new Cluster();
    const addresses = { cluster: '', raft: '', grpc: '', http: '' };
    const members = NODES.map((node) => ({
      id: `n${node}`,
      addresses,
      zone: '',
      weight: 1,
      version: CLUSTER_VERSION,
    }));
    const replicas = [['n2', 'n3', 'n4']];
    const state = ControlState.founded({ clusterId: 'c', partitions: 1, members, replicas });
    for (const node of NODES) await cluster.#start(node, state);
    return cluster;
  }

  node(node: number): Routing {
    return this.#routings.get(node) as Routing;
  }

  addressOf = (node: number): string | undefined => this.#addresses.get(node);

  async #start(nodeId: number, state: ControlState): Promise<void> {
    const { clock, addressOf } = this;
    const credentials = ChannelCredentials.createInsecure();
    const [peers, channels] = [new Peers({ clock, addressOf, credentials }), new PeerChannels(credentials)];
    const refuse = (reason: string): never => {
      throw new Fault('unavailable', reason, { reason });
    };
    const redirect = (): never => refuse('not_leader');
    const follower = {
      submit: redirect,
      submitSamples: redirect,
      deleteHost: redirect,
      retireHost: redirect,
    };
    const replica = (): PartitionReplica => {
      if (!this.hosting.has(nodeId)) refuse('partition_not_hosted');
      return this.leader === nodeId
        ? this.replica
        : ({ writer: follower, flush: { isFlushing: false } } as unknown as PartitionReplica);
    };
    const hosted = () => ({ leader: this.leader, replica: this.replica, group: { term: this.leader } });
    const serves = (): boolean => this.hosting.has(nodeId);
    const partitions = {
      clusterId: 'c',
      count: 1,
      get local() {
        return new Map(serves() ? [[0, hosted()]] : []);
      },
      serves,
      partitionOf: () => 0,
      replica,
    };
    const options = { routing: { peers, channels, addressOf, state: () => state }, nodeId, clock };
    this.#routings.set(nodeId, createRouting(partitions, options));
    const server = await this.#serve(nodeId);
    closers.push(() => [
      this.node(nodeId).poller.stop(),
      peers.close(),
      channels.close(),
      server.forceShutdown(),
    ]);
  }

  async #serve(node: number): Promise<Server> {
    const { local } = this.node(node).writes;
    const unary =
      <Q>(handle: (request: Q) => unknown): handleUnaryCall<Q, unknown> =>
      ({ request }, respond) => {
        if (this.frozen.has(node)) return;
        new Promise((resolve) => resolve(handle(request))).then(
          (reply) => respond(null, reply),
          (error: unknown) => respond({ code: GRPC_CODES[toFault(error).code] ?? 13, details: 'failed' }),
        );
      };
    const server = new Server();
    server.addService(PeerServiceService, {
      forward: (call: ServerDuplexStream<Part, PartOutcome>) => {
        const table = new SchemaTable();
        call.on('data', (part: Part) => {
          this.visited.push(node);
          const serve = () => void local.storePart(part, table).then((outcome) => call.write(outcome));
          if (this.frozen.has(node)) this.unserved.push(serve);
          else serve();
        });
      },
      deleteHost: unary(({ hostId }: DeleteHostRequest) => local.deleteHost(hostId, '')),
      forwardSamples: unary((request: ForwardSamplesRequest) => local.storeForwardedSamples(request)),
      forwardRetirement: unary((request: RetireHost) => local.retireHost(request).then(() => ({}))),
      getLeadership: unary(() => local.leadership()),
      describeHost: unary(({ hostId, topic }: DescribeHostRequest) => {
        return { json: JSON.stringify(local.describeHost(hostId, topic)) };
      }),
    });
    const port = await new Promise<number>((resolve) => {
      server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_, bound) => resolve(bound));
    });
    this.#addresses.set(node, `127.0.0.1:${port}`);
    this.servers.set(node, server);
    return server;
  }

  /** Writes one report through `node`, and returns the nodes that received it. */
  async write(hostId: string, node = 1): Promise<number[]> {
    const { statuses } = await this.node(node).writes.submit(0, selectionOf(hostId));
    expect([...statuses]).toEqual([0]);
    return this.visited.splice(0);
  }
}

function selectionOf(hostId: string): Selection {
  const [schema, values] = [schemaOf(['load1']), packValues([1])];
  const timestamp = Date.now() / 1_000;
  const report = { hostId, timestamp, intervalMs: 0, labels: undefined, schema, values, late: false };
  const block = new Block(encodeBlock([report]));
  return { block, schemas: [schema], records: [block.start] };
}

const SOON = { timeout: 20_000 };

test('a broker without a replica follows a redirect, and remembers the leader', async () => {
  const cluster = await Cluster.start();
  cluster.leader = 4;
  expect(await cluster.write('a')).toEqual([2, 4]);
  expect(await cluster.write('b')).toEqual([4]);
});

test('a write succeeds after the leader has died, and after a replica has moved', async () => {
  const cluster = await Cluster.start();
  await cluster.write('a');
  cluster.servers.get(2)?.forceShutdown();
  cluster.leader = 3;
  expect(await cluster.write('b')).toEqual([3]);
  cluster.hosting.delete(3);
  cluster.leader = 4;
  expect(await cluster.write('c')).toEqual([3, 4]);
});

test('a partition without a leader fails after one attempt per replica, and the error names it', async () => {
  const cluster = await Cluster.start();
  cluster.leader = 0;
  await expect(cluster.write('a')).rejects.toMatchObject({
    code: 'unavailable',
    reason: 'partition_unavailable',
    detail: expect.stringContaining('partition 0') as unknown,
  });
  expect(cluster.visited).toEqual([2, 3, 4]);
});

test('a frozen broker delays one write, and is used again after it responds to a probe', async () => {
  const cluster = await Cluster.start();
  cluster.frozen.add(2);
  cluster.leader = 3;
  const written = cluster.write('a');
  await expect.poll(() => cluster.visited, SOON).toEqual([2]);
  await cluster.clock.advance(2_000);
  expect(await written).toEqual([2, 3]);
  cluster.leader = 2;
  await expect(cluster.write('b')).rejects.toMatchObject({ reason: 'partition_unavailable' });
  expect(cluster.visited).toEqual([3, 4]);
  cluster.frozen.clear();
  for (const serve of cluster.unserved) serve();
  await expect.poll(() => cluster.write('c'), SOON).toContain(2);
});

test('the leader runs the requested admission checks', async () => {
  const cluster = await Cluster.start();
  await cluster.write('known');
  const submit = (hostId: string) =>
    cluster.node(1).writes.submit(0, selectionOf(hostId), LeaderCheck.knownHost);
  const [known, unknown] = await Promise.all([submit('known'), submit('unknown')]);
  expect([known.statuses[0] === 254, unknown.statuses[0]]).toEqual([false, 254]);
  expect(cluster.replica.state.hosts.get('unknown')).toBeUndefined();
});

test('a host is described and deleted through a broker without a replica', async () => {
  const cluster = await Cluster.start();
  await cluster.write('a');
  const { writes } = cluster.node(1);
  await expect.poll(() => writes.describeHost('a', 'storage'), SOON).toMatchObject({ before: [] });
  cluster.leader = 4;
  await expect.poll(() => writes.describeHost('a', 'refused'), SOON).toEqual({ count: 0, last: [] });
  expect(await writes.deleteHost('a', '')).toMatchObject({ partition: 0 });
  await expect(writes.deleteHost('a', '')).rejects.toMatchObject({ code: 'not_found' });
});

test('a broker learns the leader of a partition that it never writes to', async () => {
  const cluster = await Cluster.start();
  cluster.leader = 4;
  await cluster.write('a', 4);
  const { poller } = cluster.node(1);
  poller.start();
  const leaders = async () => cluster.clock.advance(2_000).then(() => poller.leaders());
  await expect
    .poll(leaders, SOON)
    .toEqual({ clusterId: 'c', addresses: [cluster.addressOf(4)], leaders: [1] });
});

test('samples follow a redirect to the leader, which returns unknown hosts on request', async () => {
  const cluster = await Cluster.start();
  cluster.leader = 4;
  const host = new HostSamples('a');
  host.add('up', systemClock.nowMs(), 1);
  const submit = (checks: number) =>
    cluster.node(1).writes.submitSamples(0, { hosts: [host], metadata: [] }, checks);
  const refusals = [{ hostId: 'a', count: 1, fault: { reason: 'host_unknown' } }];
  expect(await submit(LeaderCheck.knownHost)).toMatchObject({ accepted: 0, refusals });
  cluster.leader = 3;
  expect(await submit(0)).toMatchObject({ accepted: 1, refusals: [] });
  expect(cluster.node(1).directory.leaderOf(0)?.nodeId).toBe(3);
  expect(cluster.replica.state.hosts.get('a')).toBeDefined();
});

test('a retirement reaches the leader, and a sender cannot retire a scraped host', async () => {
  const cluster = await Cluster.start();
  cluster.leader = 4;
  await cluster.write('a');
  const request = { hostId: 'a', by: 'agent', stoppedMs: Date.now() };
  await cluster.node(1).writes.retireHost(request);
  expect(cluster.replica.state.hosts.get('a')?.retirement).toMatchObject({ untilMs: request.stoppedMs });
  const samples = new HostSamples('scraped');
  samples.add('node_load1', Date.now(), 1);
  await cluster.replica.writer.submitSamples({ hosts: [samples], metadata: [] });
  await expect(cluster.node(4).writes.retireHost({ ...request, hostId: 'scraped' })).rejects.toMatchObject({
    code: 'permission_denied',
  });
});
