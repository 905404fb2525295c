import { ChannelCredentials, Server, ServerCredentials, type ServerDuplexStream } from '@grpc/grpc-js';
import { PeerServiceService, type Part, type PartOutcome } from '@ringwatch/contracts';
import { silentLogger } from '@ringwatch/kernel';
import { DroppingProxy, FakeClock } from '@ringwatch/kernel/fake';
import { Block, encodeBlock, packValues, schemaOf, type Selection } from '@ringwatch/metrics';
import { afterEach, expect, test } from 'vitest';
import { importWithBug } from '../../../../../../tools/services/planted-bug.mjs';
import { LinkMonitor } from '../membership/link-monitor.ts';
import { PeerChannels } from './peer-channels.ts';
import { Peers } from './peers.ts';

type Call = ServerDuplexStream<Part, PartOutcome>;

const closers: (() => void)[] = [];
afterEach(() => {
  for (const close of closers.splice(0)) close();
});

/** Starts a peer that calls `serve` for each part. */
async function newPeers(serve: (part: Part, call: Call) => void, Subject = Peers) {
  const server = new Server();
  server.addService(PeerServiceService, {
    forward: (call: Call) => void call.on('data', (part: Part) => serve(part, call)),
    deleteHost: (_call: unknown, answer: (error: null, reply: object) => void) =>
      answer(null, { partition: 3, index: 7 }),
  });
  const port = await new Promise<number>((resolve) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_, bound) => resolve(bound));
  });
  const clock = new FakeClock();
  const proxy = await DroppingProxy.open(port);
  const peers = new Subject({
    credentials: ChannelCredentials.createInsecure(),
    clock,
    addressOf: (node) => (node === 2 ? proxy.address : undefined),
  });
  closers.push(() => {
    peers.close();
    proxy.close();
    server.forceShutdown();
  });
  return { peers, clock, proxy };
}

/** Returns one report per metric name. */
function selectionOf(hostId: string, names: readonly string[] = ['load1']): Selection {
  const schemas = names.map((name) => schemaOf([name]));
  const values = packValues([1]);
  const reports = schemas.map((schema, timestamp) => {
    return { hostId, timestamp, intervalMs: 0, labels: undefined, schema, values, late: false };
  });
  const block = new Block(encodeBlock(reports));
  const records: number[] = [];
  for (let at = block.start; at < block.end; at = block.next(at)) records.push(at);
  return { block, schemas, records };
}

const stored = ({ sequence }: Part): PartOutcome => {
  return { sequence, index: 9, statuses: Buffer.of(0), fault: undefined };
};

test("the leader's outcome is returned, and schema keys are sent once", async () => {
  const keys: number[] = [];
  const { peers } = await newPeers((part, call) => {
    keys.push((new Block(part.block).schemas[0] as { keys: readonly string[] }).keys.length);
    call.write(stored(part));
  });
  expect(await peers.forward(2, 3, selectionOf('a'))).toMatchObject({ index: 9 });
  await peers.forward(2, 3, selectionOf('b'));
  expect(keys).toEqual([1, 0]);
  expect(await peers.deleteHost(2, 'a', 'me')).toMatchObject({ partition: 3, index: 7 });
});

test('a leader that evicted a schema receives its keys again', async () => {
  let parts = 0;
  const { peers } = await newPeers((part, call) => {
    const fault = {
      index: 0,
      code: 'failed_precondition',
      reason: 'unknown_schema',
      detail: '',
      retryAfterMs: 0,
    };
    call.write(++parts === 2 ? { ...stored(part), fault } : stored(part));
  });
  await peers.forward(2, 3, selectionOf('a'));
  const refused = peers.forward(2, 3, selectionOf('a'));
  await expect(refused).rejects.toMatchObject({ code: 'unavailable', reason: 'unknown_schema' });
  await peers.forward(2, 3, selectionOf('a'));
  expect(parts).toBe(3);
});

test('the outcome is unknown when the stream ends, and the next part uses a new stream', async () => {
  let isBroken = true;
  const { peers } = await newPeers((part, call) => {
    if (isBroken) call.emit('error', { code: 14, details: 'gone' });
    else call.write(stored(part));
  });
  await expect(peers.forward(2, 3, selectionOf('a'))).rejects.toMatchObject({ code: 'unavailable' });
  isBroken = false;
  expect(await peers.forward(2, 3, selectionOf('a'))).toMatchObject({ index: 9 });
});

test('a request to an unresponsive leader times out after two seconds', async () => {
  let parts = 0;
  const { peers, clock } = await newPeers(() => parts++);
  const waiting = peers.forward(2, 3, selectionOf('a'));
  waiting.catch(() => undefined);
  await expect.poll(() => parts).toBe(1);
  await clock.advance(2_000);
  await expect(waiting).rejects.toMatchObject({ code: 'deadline_exceeded', reason: 'peer_silent' });
});

test('a late error of a timed-out stream does not end its successor', async () => {
  const calls = new Set<Call>();
  const { peers, clock } = await newPeers((part, call) => {
    calls.add(call);
    if (calls.size > 1) call.write(stored(part));
  });
  const send = (): Promise<unknown> => peers.forward(2, 3, selectionOf('a'));
  send().catch(() => undefined);
  await expect.poll(() => calls.size).toBe(1);
  await clock.advance(5_625);
  await send();
  await send();
  expect(calls.size).toBe(2);
});

test('schema keys are sent again after many other schemas', async () => {
  const keys: number[] = [];
  const { peers } = await newPeers((part, call) => {
    keys.push((new Block(part.block).schemas[0] as { keys: readonly string[] }).keys.length);
    call.write(stored(part));
  });
  await peers.forward(2, 3, selectionOf('a'));
  for (let from = 0; from < 60_000; from += 20_000) {
    const names = Array.from({ length: 20_000 }, (_, i) => `m${from + i}`);
    await peers.forward(2, 3, selectionOf('a', names));
  }
  await peers.forward(2, 3, selectionOf('a'));
  expect(keys).toEqual([1, 1, 1, 1, 1]);
});

test('forwarding to a node with an unknown address fails with peer_unknown', async () => {
  const { peers } = await newPeers(() => undefined);
  await expect(peers.forward(3, 0, selectionOf('a'))).rejects.toMatchObject({ reason: 'peer_unknown' });
});

test('a slow leader keeps its stream, and receives neither retries nor schema keys meanwhile', async () => {
  const keys: number[] = [];
  let respondLate = (): unknown => undefined;
  const { peers, clock, proxy } = await newPeers((part, call) => {
    keys.push(new Block(part.block).schemas[0]!.keys.length);
    if (keys.length === 1) respondLate = () => call.write(stored(part));
    else call.write(stored(part));
  });
  const slow = peers.forward(2, 3, selectionOf('a')).catch((fault: unknown) => fault);
  await expect.poll(() => keys).toHaveLength(1);
  await clock.advance(4_000);
  expect(await slow).toMatchObject({ reason: 'peer_silent' });
  await expect(peers.forward(2, 3, selectionOf('a'))).rejects.toMatchObject({ reason: 'peer_silent' });
  respondLate();
  await expect.poll(() => peers.forward(2, 3, selectionOf('a'))).toMatchObject({ index: 9 });
  await clock.advance(60_000);
  expect(keys).toEqual([1, 0]);
  expect(peers.endedStreams).toBe(0);
  expect(proxy.connections).toHaveLength(1);
});

const respond = (part: Part, call: Call) => void call.write(stored(part));

test('keepalive replaces an idle stream that a firewall has forgotten, unless a bug is planted', async () => {
  const planted = await importWithBug<{ Peers: typeof Peers }>(
    new URL('..', import.meta.url),
    ['routing/peers.ts', "_time_ms': 1_000", "_time_ms': -1"],
    'routing/peers.ts',
  );
  const faulty = await newPeers(respond, planted.Peers);
  const correct = await newPeers(respond);
  for (const { peers, proxy } of [faulty, correct]) {
    await peers.forward(2, 3, selectionOf('a'));
    proxy.dropExisting();
  }
  await expect.poll(() => correct.peers.endedStreams).toBe(1);
  expect(await correct.peers.forward(2, 3, selectionOf('a'))).toMatchObject({ index: 9 });
  expect(faulty.peers.endedStreams).toBe(0);
});

async function checkStreamConnectsAgain(Subject: typeof Peers) {
  const { peers, clock, proxy } = await newPeers(respond, Subject);
  proxy.dropAll();
  peers.deleteHost(2, 'a', 'me').catch(() => undefined);
  await clock.advance(5_625);
  expect(peers.endedStreams, 'the attempt still hangs').toBe(1);
  proxy.heal();
  return peers.forward(2, 3, selectionOf('a'));
}

async function checkChannelConnectsAgain(Subject: typeof PeerChannels) {
  const { clock, proxy } = await newPeers(respond);
  const channels = new Subject(ChannelCredentials.createInsecure(), clock);
  closers.push(() => channels.close());
  const call = () =>
    new Promise((resolve) => {
      channels.clientOf(proxy.address).deleteHost({ hostId: 'a' }, (error, reply) => resolve(error ?? reply));
    });
  proxy.dropAll();
  void call();
  await expect.poll(() => proxy.connections).toHaveLength(1);
  proxy.dropExisting();
  const hanging = channels.clientOf(proxy.address);
  proxy.heal();
  await clock.advance(10_000);
  expect(channels.clientOf(proxy.address) === hanging, 'the attempt still hangs').toBe(false);
  return call();
}

test('a stream and a channel replace an attempt to connect that hangs', async () => {
  expect(await checkStreamConnectsAgain(Peers)).toMatchObject({ index: 9 });
  expect(await checkChannelConnectsAgain(PeerChannels)).toMatchObject({ index: 7 });
});

test('those checks find a planted bug in each', async () => {
  const sources = new URL('..', import.meta.url);
  const stream = await importWithBug<{ Peers: typeof Peers }>(
    sources,
    ['routing/peers.ts', 'this.end(silentFault(address, STALL_MS))', 'undefined'],
    'routing/peers.ts',
  );
  await expect(checkStreamConnectsAgain(stream.Peers)).rejects.toThrow('the attempt still hangs');
  const channel = await importWithBug<{ PeerChannels: typeof PeerChannels }>(
    sources,
    ['routing/peer-channels.ts', 'set(client, sinceMs)', 'set(client, Infinity)'],
    'routing/peer-channels.ts',
  );
  await expect(checkChannelConnectsAgain(channel.PeerChannels)).rejects.toThrow('the attempt still hangs');
});

/** Raft reaches node 2 throughout, but its gRPC port does not respond. */
async function checkCutPort(Subject: typeof LinkMonitor) {
  const { peers, clock, proxy } = await newPeers(respond);
  const serving = new Map([[2, 0]]);
  const linkViews = new Map();
  const links = new Subject({
    nodeId: 1,
    raft: { stats: async () => ({ peerSilences: [[2, 0]] }) },
    others: { serving, linkViews, raftAddresses: new Map([[2, '']]) },
    peers,
    groups: () => [],
    clock,
    logger: silentLogger,
  });
  void links.run();
  closers.push(() => links.stop());
  const receiveHeartbeats = async (count: number) => {
    for (let received = 0; received < count; received++) {
      serving.set(2, clock.monotonicMs());
      linkViews.set(2, { atMs: clock.monotonicMs(), silentMs: new Map([[1, 0]]) });
      await clock.advance(1_000);
    }
  };
  proxy.dropAll();
  peers.forward(2, 3, selectionOf('a')).catch(() => undefined);
  await clock.advance(30_000);
  expect(links.canForwardTo(2), 'a frozen broker counts as a cut').toBe(true);
  await receiveHeartbeats(7);
  expect(links.cutPeers, 'the link is not named').toEqual([2]);
  expect(links.canForwardTo(2)).toBe(false);
  await clock.advance(6_000);
  expect(peers.endedStreams, 'nothing tries the port again').toBeGreaterThan(1);
  proxy.heal();
  await receiveHeartbeats(1);
  await expect.poll(() => links.canForwardTo(2)).toBe(true);
  await receiveHeartbeats(5);
  return links.cutPeers;
}

test('a cut of only the gRPC port is a broken link until its repair', async () => {
  expect(await checkCutPort(LinkMonitor)).toEqual([]);
});

test.for([
  ['forwarding-links', 'lastHeartbeatMs === outage.lastHeartbeatMs', 'false', 'a frozen broker'],
  ['link-monitor', ': CUT_SILENCE_MS', ': ms', 'the link is not named'],
  ['forwarding-links', 'this.peers.connect(node);', '', 'nothing tries the port again'],
] as const)('that check finds a planted bug in %s: %s', async ([file, from, to, violation]) => {
  const planted = await importWithBug<{ LinkMonitor: typeof LinkMonitor }>(
    new URL('..', import.meta.url),
    [`membership/${file}.ts`, from, to],
    'membership/link-monitor.ts',
  );
  await expect(checkCutPort(planted.LinkMonitor)).rejects.toThrow(violation);
});
