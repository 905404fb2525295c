/** Three nodes over TCP, with a proxy that drops bytes in each direction. The clock is fake. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { randomBelow } from '@ringwatch/kernel';
import { DroppingProxy, FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { confStateOf, NO_DATA } from '@ringwatch/raft';
import { expect, onTestFinished, test } from 'vitest';
import { importWithBug, type PlantedBug } from '../../../tools/services/planted-bug.mjs';
import { SnapshotFiles } from './group/snapshot-files.ts';
import { snapshotOf } from './group/snapshot-source.ts';
import type { StateMachine } from './group/state-machine.ts';
import { MultiRaft } from './multi-raft.ts';
import { polls } from './peers/peer-samples.suite.ts';
import { TcpTransport } from './peers/tcp-transport.ts';
import { nodeLogDisk as disk } from './wal/node-log-disk.ts';
import { Wal } from './wal/wal.ts';

type Transport = typeof TcpTransport;

const IDS = [1, 2, 3];
const STEP_MS = 50;
const ENTRY = new Uint8Array(2_000);
const machine: StateMachine = {
  apply: (_, done) => done(),
  snapshot: (done) => done(snapshotOf(NO_DATA)),
  restore: (_index, _source, done) => done(),
};

/** Node 1 leads. @param transports the transport of each node. */
async function startCluster(transports: readonly Transport[], Raft = MultiRaft) {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-network-faults-'));
  const clock = new FakeClock();
  const nodes = [];
  for (const nodeId of IDS) {
    const shared = { nodeId, clock, random: new SeededRandom(nodeId), onBroken: () => undefined };
    const transport = await transports[nodeId - 1]!.listen({ ...shared, clusterId: 'test' });
    const sizes = { segmentBytes: 256 * 1024, limitBytes: 4 * 1024 * 1024 };
    const wal = Wal.open({ ...shared, ...sizes, disk, folder: join(folder, `wal-${nodeId}`) });
    const snapshots = new SnapshotFiles(disk, join(folder, `snapshots-${nodeId}`));
    const raft = new Raft({
      ...shared,
      wal,
      snapshots,
      transport,
      defer: setImmediate,
      leaderlessTimeoutMs: 1_500,
    });
    onTestFinished(() => raft.close());
    nodes.push({ nodeId, transport, group: raft.open({ id: 1, machine, members: confStateOf(IDS) }) });
  }
  const paths: { from: number; to: number; proxy: DroppingProxy }[] = [];
  for (const from of IDS) {
    for (const { nodeId: to, transport } of nodes.filter(({ nodeId }) => nodeId !== from)) {
      const proxy = await DroppingProxy.open(Number(transport.address.split(':')[1]));
      onTestFinished(() => proxy.close());
      paths.push({ from, to, proxy });
    }
  }
  for (const { nodeId, transport } of nodes) {
    const own = paths.filter(({ from }) => from === nodeId);
    transport.setPeers(new Map(own.map(({ to, proxy }) => [to, proxy.address])));
  }
  const groups = nodes.map(({ group }) => group);
  const pass = async (ms: number) => {
    for (let passedMs = 0; passedMs < ms; passedMs += STEP_MS) {
      await clock.advance(STEP_MS);
      await polls();
    }
  };
  /** Proposes an entry, and returns the nodes that apply it. */
  const replicate = async () => {
    const leader = groups.find(({ isLeader }) => isLeader);
    const index = (leader?.lastIndex ?? Infinity) + 1;
    leader?.propose(ENTRY).catch(() => undefined);
    await pass(500);
    return IDS.filter((id) => groups[id - 1]!.applied >= index);
  };
  groups[0]!.campaign();
  await expect.poll(() => groups.map(({ lead }) => lead)).toEqual([1, 1, 1]);
  await pass(1_000);
  return {
    groups,
    pass,
    replicate,
    transports: nodes.map(({ transport }) => transport),
    proxiesOf: (id: number) =>
      paths.filter(({ from, to }) => from === id || to === id).map(({ proxy }) => proxy),
    connections: () => paths.flatMap(({ proxy }) => proxy.connections),
  };
}

/** A firewall forgets a seeded selection of connections, in one direction or in both. */
async function checkForgottenConnections(Subject: Transport) {
  const { connections, pass, replicate } = await startCluster([Subject, Subject, Subject]);
  for (let seed = 1; seed <= 12; seed++) {
    const random = new SeededRandom(seed);
    const share = random.next();
    for (const connection of connections()) {
      const direction = (['to-server', 'to-client', undefined] as const)[randomBelow(random, 3)];
      if (random.next() < share) connection.drop(direction);
    }
    await pass(7_000);
    expect(await replicate(), `replication stalls with seed ${seed}`).toEqual(IDS);
  }
}

async function checkMtuHole(Subject: Transport) {
  const { groups, transports, proxiesOf, pass, replicate } = await startCluster([Subject, Subject, Subject]);
  for (const proxy of proxiesOf(1)) proxy.dropLargerThan(1_400);
  await replicate();
  await pass(8_000);
  expect(await replicate(), 'the leader does not give way').toEqual([2, 3]);
  await pass(6_000);
  const { term } = groups[1]!;
  for (let round = 0; round < 16; round++) {
    await replicate();
    expect(groups[0]!.lead, 'a node follows a leader whose entries it cannot receive').toBe(0);
  }
  expect(groups[1]!.term).toBe(term);
  expect(new Map(transports[0]!.peerSilences).get(2)).toBeGreaterThan(10_000);
  for (const proxy of proxiesOf(1)) proxy.heal();
  await pass(5_000);
  expect(await replicate()).toEqual(IDS);
}

async function plant(bug: PlantedBug) {
  const sources = new URL('.', import.meta.url);
  const planted = await importWithBug<{ TcpTransport: Transport }>(sources, bug, 'peers/tcp-transport.ts');
  return planted.TcpTransport;
}

test('replication resumes after any connections die silently', async () => {
  await expect(checkForgottenConnections(TcpTransport)).resolves.toBeUndefined();
});

test('a leader whose large packets vanish gives way, and rejoins after the repair', async () => {
  await expect(checkMtuHole(TcpTransport)).resolves.toBeUndefined();
});

/** Returns the faults of a proposal, 4 s after its leader was isolated. */
async function proposeInIsolation(Subject: typeof MultiRaft) {
  const { groups, proxiesOf, pass } = await startCluster([TcpTransport, TcpTransport, TcpTransport], Subject);
  for (const proxy of proxiesOf(1)) proxy.dropAll();
  const faults: unknown[] = [];
  groups[0]!.propose(ENTRY).catch((fault: unknown) => faults.push(fault));
  await pass(4_000);
  return faults;
}

test('an isolated leader fails its proposals after the leaderless timeout', async () => {
  expect(await proposeInIsolation(MultiRaft)).toMatchObject([{ reason: 'proposal_unknown' }]);
});

test('that check finds a planted bug', { tags: ['full'] }, async () => {
  const planted = await importWithBug<{ MultiRaft: typeof MultiRaft }>(
    new URL('.', import.meta.url),
    ['group/group-intake.ts', 'isCutOff ? Infinity :', ''],
    'multi-raft.ts',
  );
  expect(await proposeInIsolation(planted.MultiRaft)).toEqual([]);
});

test.for<[PlantedBug, typeof checkMtuHole, RegExp]>([
  [
    ['peers/message-lane.ts', 'this.#progress.isStalled', 'false'],
    checkForgottenConnections,
    /replication stalls/,
  ],
  [
    ['peers/tcp-transport.ts', 'peer.append.silentMs >= APPEND_SILENT_MS', 'false'],
    checkMtuHole,
    /does not give way/,
  ],
  [['peers/lane-progress.ts', 'receivedBytes >= this.proofBytes', 'true'], checkMtuHole, /does not give way/],
])('the checks find the planted bug %j', { tags: ['full'] }, async ([bug, check, violation]) => {
  await expect(check(await plant(bug))).rejects.toThrow(violation);
});
