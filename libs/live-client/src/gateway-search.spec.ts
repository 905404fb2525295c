import type { SourceStatus } from '@ringwatch/live';
import { expect, test } from 'vitest';
import { importWithBug, type PlantedBug } from '../../../tools/services/planted-bug.mjs';
import { ALL_FEATURES, at, LIVE, Rig, type Peer } from './fake-gateways.suite.ts';

const STEP_MS = 250;
const DOWN: SourceStatus = { ...LIVE, state: 'unavailable' };
const PARTIAL: SourceStatus = { ...LIVE, partial: true, missing: ['partitions'], unreachablePartitions: 1 };
const lacking = (unreachablePartitions: number): SourceStatus => ({ ...PARTIAL, unreachablePartitions });

type Statuses = Readonly<Record<string, SourceStatus | undefined>>;

/** A subscribed client, and gateways that answer new sockets. A gateway without a status has vanished. */
class Scene {
  readonly rig: Rig;
  readonly first: Peer;

  constructor(
    private readonly statuses: Statuses,
    library = { Rig },
  ) {
    this.rig = new library.Rig({ gateways: Object.keys(statuses) });
    this.rig.listen();
    this.first = this.rig.socket.welcome(ALL_FEATURES).snapshot(['h@1'], { position: at(1) });
    this.first.send({ type: 'status', status: statuses['a'] ?? LIVE });
  }

  /** Advances the time, and returns the gateway of every socket that has had a subscription. */
  async run(durationMs: number): Promise<string> {
    const { sockets, clock } = this.rig;
    const nameOf = ({ url }: Peer): string => new URL(url).hostname;
    for (let elapsedMs = 0; elapsedMs < durationMs; elapsedMs += STEP_MS) {
      const known = sockets.length;
      await clock.advance(STEP_MS);
      for (const socket of sockets.slice(known)) {
        const status = this.statuses[nameOf(socket)];
        if (status !== undefined) socket.welcome(ALL_FEATURES, status);
      }
    }
    return sockets
      .filter(({ requests }) => requests.length > 0)
      .map(nameOf)
      .join(' ');
  }

  async moveToQuic(): Promise<Peer> {
    this.rig.client.setTransport('auto');
    await this.rig.clock.advance(1);
    return this.rig.session.welcome(ALL_FEATURES).resumed();
  }
}

test.for<[string, Statuses]>([
  ['is down', { a: DOWN, b: lacking(3) }],
  ['is partial', { a: PARTIAL, b: LIVE }],
  ['lacks more partitions than the next', { a: lacking(6), b: lacking(1) }],
])('a client resumes elsewhere after 3 s if its gateway %s', async ([, statuses]) => {
  const scene = new Scene(statuses);
  expect(await scene.run(3_000)).toBe('a b');
  expect(scene.rig.socket.requests).toMatchObject([{ from: at(1) }]);
  expect(scene.rig.client.state).toMatchObject({ gateway: 'http://b', source: statuses['b'] });
  expect(scene.first.closed).toBe(true);
  expect(await scene.run(60_000)).toBe('a b');
});

test.for<[string, Statuses]>([
  ['all gateways are down', { a: DOWN, b: DOWN }],
  ['all gateways lack a partition', { a: lacking(1), b: lacking(1) }],
  ['the other gateway has vanished', { a: PARTIAL, b: undefined }],
  [
    'its gateway has a host limit',
    { a: { ...LIVE, partial: true, missing: ['hosts'], limited: { hosts: 1, total: 2 } }, b: LIVE },
  ],
])('a client stays, and probes rarely, if %s', async ([, statuses]) => {
  const scene = new Scene(statuses);
  expect(await scene.run(60_000)).toBe('a');
  expect(scene.rig.sockets.length).toBeLessThanOrEqual(6);
  scene.rig.client.close();
  expect(scene.rig.sockets.filter(({ closed }) => !closed)).toEqual([]);
  expect(scene.rig.clock.pending).toBe(0);
});

test('a client skips an equally affected gateway', async () => {
  expect(await new Scene({ a: PARTIAL, b: PARTIAL, c: LIVE }).run(9_000)).toBe('a c');
});

test('a client stays with a gateway that recovers in time', async () => {
  const scene = new Scene({ a: PARTIAL, b: LIVE });
  await scene.run(2_500);
  scene.first.send({ type: 'status', status: LIVE });
  expect(await scene.run(30_000)).toBe('a');
});

test('a slow link that is silent during each frame is kept', async () => {
  const scene = new Scene({ a: LIVE });
  scene.first.answersPings = false;
  scene.rig.listen();
  await scene.run(8_000);
  scene.first.snapshot(['h@1'], { position: at(1) });
  for (let index = 2; index < 8; index++) {
    expect(await scene.run(8_000)).toBe('a');
    scene.first.update([`h@${index}`], { position: at(index) });
  }
});

test('a QUIC client leaves a vanished gateway within 7 s', async () => {
  const scene = new Scene({ a: undefined, b: LIVE });
  const session = await scene.moveToQuic();
  session.answersPings = false;
  expect(await scene.run(7_000)).toBe('a b');
});

type Fault = (library: { Rig: typeof Rig }) => Promise<string>;

const losePartition: Fault = (library) => new Scene({ a: PARTIAL, b: LIVE }, library).run(4_000);

const silenceSocket: Fault = (library) => {
  const scene = new Scene({ a: LIVE }, library);
  scene.first.answersPings = false;
  return scene.run(4_000);
};

const stallStream: Fault = async (library) => {
  const scene = new Scene({ a: LIVE }, library);
  const session = await scene.moveToQuic();
  scene.rig.isStreamStalled = true;
  session.send({ type: 'settings', intervalMs: 1_000 });
  for (let index = 2; index < 6; index++) {
    session.update([`h@${index}`], { schemas: [] });
    await scene.run(1_000);
  }
  return scene.run(0);
};

test.for<[string, Fault, string, PlantedBug]>([
  ['a partial gateway', losePartition, 'a b', ['gateway-search.ts', '? unreachablePartitions', '? 0']],
  ['a silent WebSocket', silenceSocket, 'a a', ['connector.ts', 'mayHelp && !isRecurring', 'false']],
  ['a QUIC session with a stalled stream', stallStream, 'a a', ['quic-link.ts', 'frames.length > 0', 'true']],
])('%s is replaced within 4 s, but not with a planted bug', async ([, runFault, gateways, bug]) => {
  expect(await runFault({ Rig })).toBe(gateways);
  expect(
    await runFault(await importWithBug(new URL('.', import.meta.url), bug, 'fake-gateways.suite.ts')),
  ).toBe('a');
});
