/** Clients of brokers that are cut off or overloaded, behind proxies that drop bytes. The clock is fake. */
import { setImmediate as poll } from 'node:timers/promises';
import {
  Metadata,
  Server,
  ServerCredentials,
  status,
  type sendUnaryData,
  type ServerDuplexStream,
} from '@grpc/grpc-js';
import {
  Cluster,
  GetLatestReply,
  IngestServiceService,
  MonitorServiceService,
  RoutingServiceService,
  type Batch,
  type BatchAck,
  type GetLeadersReply,
} from '@ringwatch/contracts';
import { DroppingProxy, FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test, vi } from 'vitest';
import { importWithBug, type PlantedBug } from '../../../tools/services/planted-bug.mjs';
import { orderBrokers } from './channel.ts';
import * as library from './index.ts';
import { SampleClient } from './sample-client.ts';

type Library = typeof library;

const REPORT = library.reportOf({ hostId: 'web', timestamp: 1, metrics: { load1: 1 } });
/** About 16 KB. */
const WIDE_REPORT = library.reportOf({
  hostId: 'web',
  timestamp: 1,
  metrics: Object.fromEntries(Array.from({ length: 2_000 }, (_, i) => [`metric_${i}`, Math.sqrt(i)])),
});
const LATEST = { hostIds: [], metrics: [], after: '', limit: 1 };
const NO_BYTES = new Uint8Array();

async function startBroker() {
  const server = new Server();
  const behaviour = { refusal: '', acksLeft: Infinity, leader: '' };
  server.addService(IngestServiceService, {
    push: (call: ServerDuplexStream<Batch, BatchAck>) =>
      call.on('data', ({ sequence }: Batch) => {
        if (behaviour.acksLeft === 0) return;
        behaviour.acksLeft--;
        const { refusal: reason } = behaviour;
        const faults =
          reason === '' ? [] : [{ index: 0, code: 'unavailable', reason, detail: reason, retryAfterMs: 0 }];
        call.write({ sequence, accepted: 1 - faults.length, duplicates: 0, late: 0, faults, applied: [] });
      }),
    pushSamples: (_: unknown, done: sendUnaryData<never>) => {
      const metadata = new Metadata();
      metadata.set('ringwatch-reason', behaviour.refusal);
      done({ code: status.UNAVAILABLE, metadata });
    },
  });
  server.addService(RoutingServiceService, {
    getLeaders: (_: unknown, done: sendUnaryData<GetLeadersReply>) => {
      if (behaviour.leader === '') done({ code: status.UNIMPLEMENTED });
      else done(null, { clusterId: 'test', addresses: [behaviour.leader], leaders: [1] });
    },
  });
  server.addService(MonitorServiceService, {
    getCluster: (_: unknown, done: sendUnaryData<Cluster>) =>
      done(null, { ...Cluster.decode(NO_BYTES), leader: behaviour.refusal === '' ? 'b' : undefined }),
    getLatest: (_: unknown, done: sendUnaryData<GetLatestReply>) => {
      const partial = behaviour.refusal !== '';
      const missing = partial ? [{ what: 'recent', why: '', cause: 'behind' }] : [];
      done(null, {
        ...GetLatestReply.decode(NO_BYTES),
        completeness: { partial, missing, stalenessMs: 0 },
      });
    },
  });
  const port = await new Promise<number>((resolve) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_, bound) => resolve(bound));
  });
  const proxy = await DroppingProxy.open(port);
  onTestFinished(() => {
    proxy.close();
    server.forceShutdown();
  });
  return Object.assign(behaviour, { proxy });
}

/** With `isDirect`, the stream has moved from its preferred broker to the leader. */
async function startCluster({ IngestStream, BrokerQueries }: Library, { isDirect = false } = {}) {
  const all = await Promise.all([startBroker(), startBroker(), startBroker()]);
  const clock = new FakeClock();
  // grpc-js compares deadlines with the real time.
  clock.nowMs = Date.now;
  const brokers = all.map(({ proxy }) => proxy.address);
  const preferred = all[brokers.indexOf(orderBrokers(brokers, 'web')[0]!)]!;
  const leader = all.find((broker) => broker !== preferred)!;
  if (isDirect) for (const broker of all) broker.leader = leader.proxy.address;
  const options = { brokers, key: 'web', clock, random: new SeededRandom(1) };
  const stream = new IngestStream(options);
  const queries = new BrokerQueries(options);
  onTestFinished(() => {
    stream.close();
    queries.close();
  });
  if (isDirect)
    await vi.waitFor(async () => {
      await stream.send([REPORT]);
      expect(stream.state).toMatchObject({ broker: leader.proxy.address });
    });
  await stream.send([REPORT]);
  /** Advances the clock by at most `limitMs`, and returns whether `work` has succeeded. */
  const succeeds = async (work: Promise<unknown>, limitMs: number) => {
    const outcomes: boolean[] = [];
    work.then(
      () => outcomes.push(true),
      () => outcomes.push(false),
    );
    for (let passedMs = 0; passedMs < limitMs && outcomes.length === 0; passedMs += 100) {
      for (let i = 0; i < 20; i++) await poll();
      await clock.advance(100);
    }
    return outcomes[0] ?? false;
  };
  return { all, preferred, leader, options, stream, queries, succeeds };
}

/** Each check returns its violation. */
const CHECKS = {
  'a sender leaves a broker that reaches no leader': async (subject: Library) => {
    const { preferred, stream, succeeds } = await startCluster(subject);
    preferred.refusal = 'no_leader';
    const sending = stream.send([REPORT]);
    await succeeds(sending, 2_000);
    if (stream.state.kind !== 'waiting') return 'it reports no fault';
    if (stream.disconnects > 0) return 'it leaves during an election';
    return (await succeeds(sending, 5_000)) ? undefined : 'it stays';
  },
  'a sender stays under backpressure': async (subject: Library) => {
    const { preferred, stream, succeeds } = await startCluster(subject);
    preferred.refusal = 'log_full';
    await succeeds(stream.send([REPORT]), 60_000);
    return stream.disconnects > 0 ? 'it reconnects' : undefined;
  },
  'a sender moves slowly while no broker reaches a leader': async (subject: Library) => {
    const { all, stream, succeeds } = await startCluster(subject);
    for (const broker of all) broker.refusal = 'no_leader';
    await succeeds(stream.send([REPORT]), 120_000);
    return stream.disconnects > 2 + 120 / 8 ? 'it reconnects' : undefined;
  },
  'a sender replaces a dead connection before its acknowledgement timeout': async (subject: Library) => {
    const { preferred, stream, succeeds } = await startCluster(subject);
    preferred.proxy.dropExisting('to-server');
    return (await succeeds(stream.send([REPORT]), 7_000)) ? undefined : 'it stays';
  },
  'a busy sender replaces a dead connection as quickly': async (subject: Library) => {
    const { preferred, stream, succeeds } = await startCluster(subject);
    await stream.send([WIDE_REPORT]);
    preferred.proxy.dropExisting('to-server');
    const sending = Array.from({ length: 8 }, () => stream.send([WIDE_REPORT]));
    return (await succeeds(Promise.all(sending), 7_000)) ? undefined : 'it stays';
  },
  'a sender replaces a connection that dies between two acknowledgements': async (subject: Library) => {
    const { preferred, stream, succeeds } = await startCluster(subject);
    preferred.acksLeft = 1;
    const first = stream.send([REPORT]);
    const second = stream.send([REPORT]);
    await first;
    preferred.proxy.dropExisting('to-server');
    return (await succeeds(second, 7_000)) ? undefined : 'it stays';
  },
  'a sender leaves a silent leader soon after the time of an election': async (subject: Library) => {
    const { leader, stream, succeeds } = await startCluster(subject, { isDirect: true });
    leader.proxy.dropExisting('to-server');
    const sending = stream.send([REPORT]);
    await succeeds(sending, 2_200);
    if (stream.disconnects > 0) return 'it leaves during an election';
    await succeeds(sending, 600);
    if (stream.disconnects === 0) return 'it stays';
    return (await succeeds(sending, 5_000)) ? undefined : 'the report is lost';
  },
  'a sender outlasts a pause of 3.5 s of a configured broker': async (subject: Library) => {
    const { preferred, stream, succeeds } = await startCluster(subject);
    preferred.proxy.dropExisting('to-server');
    await succeeds(stream.send([REPORT]), 3_500);
    return stream.disconnects > 0 ? 'it reconnects' : undefined;
  },
  'a sender waits for a slow leader': async (subject: Library) => {
    const { leader, stream, succeeds } = await startCluster(subject, { isDirect: true });
    leader.acksLeft = 0;
    await succeeds(stream.send([REPORT]), 9_000);
    return stream.disconnects > 0 ? 'it reconnects' : undefined;
  },
  'a sender gives a large batch its whole timeout': async (subject: Library) => {
    const { preferred, stream, succeeds } = await startCluster(subject);
    preferred.proxy.dropExisting('to-server');
    await succeeds(stream.send([WIDE_REPORT, WIDE_REPORT, WIDE_REPORT]), 9_000);
    return stream.disconnects > 0 ? 'it reconnects' : undefined;
  },
  'a sender waits for a slow broker': async (subject: Library) => {
    const { preferred, stream, succeeds } = await startCluster(subject);
    preferred.acksLeft = 0;
    await succeeds(stream.send([REPORT]), 9_000);
    return stream.disconnects > 0 ? 'it reconnects' : undefined;
  },
  'queries avoid a broker that is cut off': async (subject: Library) => {
    const { preferred, queries } = await startCluster(subject);
    preferred.refusal = 'no_leader';
    for (let i = 0; i < 150; i++) {
      const { completeness } = await queries.getLatest(LATEST);
      if (completeness?.partial !== false) return 'a response is partial';
    }
    return undefined;
  },
  'the cluster is read from a broker that has a leader': async (subject: Library) => {
    const { preferred, queries } = await startCluster(subject);
    preferred.refusal = 'no_leader';
    const views = await Promise.all([queries.getCluster(), queries.getCluster(), queries.getCluster()]);
    return views.some(({ leader }) => leader === undefined) ? 'the quorum seems lost' : undefined;
  },
  'queries resume after a firewall forgets every connection': async (subject: Library) => {
    const { all, queries, succeeds } = await startCluster(subject);
    await Promise.all(all.map(() => queries.getLatest(LATEST)));
    for (const { proxy } of all) proxy.dropExisting();
    await succeeds(queries.getLatest(LATEST), 5_000);
    return (await succeeds(queries.getLatest(LATEST), 3_000)) ? undefined : 'it stays';
  },
};

test.for(Object.entries(CHECKS))('%s', async ([, check]) => {
  expect(await check(library)).toBeUndefined();
});

test.for<[keyof typeof CHECKS, PlantedBug, string]>([
  [
    'a sender leaves a broker that reaches no leader',
    ['push-lane.ts', 'this.#connection?.end(unserved);', ''],
    'it stays',
  ],
  [
    'a busy sender replaces a dead connection as quickly',
    ['push-connection.ts', 'if (oldestBytes >', 'if (oldestBytes * this.#pendingBytes.size >'],
    'it stays',
  ],
  [
    'a sender replaces a connection that dies between two acknowledgements',
    ['push-connection.ts', 'this.#pendingBytes.size > 0', 'false'],
    'it stays',
  ],
  [
    'a sender leaves a silent leader soon after the time of an election',
    ['direct-lanes.ts', 'probeTimeoutMs: DIRECT_PROBE_TIMEOUT_MS,', ''],
    'it stays',
  ],
  [
    'a sender stays under backpressure',
    ['refusal-kind.ts', "['log_full', 'backpressure']", "['log_full', 'cut-off']"],
    'it reconnects',
  ],
  [
    'a sender moves slowly while no broker reaches a leader',
    ['leave-policy.ts', 'this.#moves++;', ''],
    'it reconnects',
  ],
  [
    'a sender replaces a dead connection before its acknowledgement timeout',
    ['silence-probe.ts', 'this.#timeout.expect();', ''],
    'it stays',
  ],
  [
    'queries avoid a broker that is cut off',
    ['broker-pool.ts', 'link.avoid()', 'void 0'],
    'a response is partial',
  ],
  [
    'queries resume after a firewall forgets every connection',
    ['probed-connection.ts', 'this.#stall.expect()', 'void 0'],
    'it stays',
  ],
])('the check that %s finds a planted bug', { tags: ['full'] }, async ([name, bug, violation]) => {
  const planted = await importWithBug<Library>(new URL('.', import.meta.url), bug);
  expect(await CHECKS[name](planted)).toBe(violation);
});

test.for([
  ['log_full', 1],
  ['no_leader', 3],
] as const)('samples that are refused with %s go to %i brokers', async ([reason, count]) => {
  const { all, options } = await startCluster(library);
  for (const broker of all) broker.refusal = reason;
  const client = new SampleClient(options);
  onTestFinished(() => client.close());
  await expect(client.send(Buffer.alloc(0), new AbortController().signal)).rejects.toMatchObject({ reason });
  expect(all.filter(({ proxy }) => proxy.connections.length > 0)).toHaveLength(count);
});
