/** Runs seeded sessions over a lossy link, first with intact bytes and then with corrupt bytes. */
import { randomBelow, type Random } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { afterEach, expect, test, vi } from 'vitest';
import { seedCount } from '../../../../../../tools/services/seeds.mjs';
import type { ServerFrame } from '../frame.ts';
import { FrameOrder } from './frame-order.ts';
import { Link, report, update } from './link.suite.ts';
import * as routes from './route.ts';
import { DatagramSender } from './sender.ts';
import * as wire from './wire.ts';

const SEEDS = seedCount('DATAGRAM_SEEDS', { quick: 50, full: 300 });
const STEPS = 120;

type Corrupt = (bytes: Uint8Array) => Uint8Array;

afterEach(() => void vi.restoreAllMocks());

/** Timestamps count the reports from 1, and a position is the timestamp of the last report sent. */
function runSession(random: Random, corrupt: Corrupt): { link: Link; sent: number; samples: ServerFrame[] } {
  const below = (bound: number): number => randomBelow(random, bound);
  const link = new Link();
  let sent = 0;
  /** Removes a random number of bytes from the front of a stream. */
  const take = (stream: Uint8Array[]): Uint8Array => {
    const bytes = wire.concatBytes(stream.splice(0));
    const length = below(2) === 0 ? bytes.length : below(bytes.length);
    if (length < bytes.length) stream.push(bytes.subarray(length));
    return corrupt(bytes.subarray(0, length));
  };
  const send = (): void => {
    const before = sent;
    const next = () => report(`h${below(3)}`, ++sent, below(8) === 0 ? below(600) : below(40));
    const reports = Array.from({ length: below(6) }, next);
    const extra = [{ forgotten: [String(before)] }, { schemas: [{ id: 0, keys: [] }] }][below(12)];
    link.send(update(reports, { ...extra, position: { logId: 'log', indexes: [sent] } }));
  };
  const samples: ServerFrame[] = [];
  const sendSamples = (): void => {
    const series = [
      { host: 'h0', key: 'm'.repeat(below(2_000)), timestampsMs: [1, 2], values: [-0, 'stale'] },
    ] as const;
    const position = { logId: 'log/samples', indexes: [samples.length] };
    const frame = { type: 'samples', id: 't', serverTimeMs: 0, series, position } as const;
    samples.push(frame);
    link.send(frame);
  };
  const deliver = (): void => {
    const [bytes] = link.datagrams.splice(below(link.datagrams.length), 1);
    if (bytes === undefined || below(5) === 0) return;
    if (below(10) === 0) link.datagrams.push(bytes);
    link.deliver([corrupt(bytes)]);
  };
  const actions = [
    send,
    deliver,
    deliver,
    deliver,
    () => link.frames.push(...link.receiver.receiveStream(take(link.downstream), link.nowMs)),
    () => link.sender.receive(take(link.upstream)),
    () => link.sender.tick((link.nowMs += below(300))),
    () => link.receiver.send({ type: 'ping', nonce: below(100) }),
    sendSamples,
  ];
  for (let step = 0; step < STEPS; step++) actions[below(actions.length)]?.();
  for (let second = 0; second < 4; second++) link.advance(1_000);
  link.deliver();
  return { link, sent, samples };
}

function checkFrames(frames: readonly ServerFrame[], sent: number): void {
  const seen = new Set<number>();
  const newest = new Map<string, number>();
  let [complete, lastPosition] = [0, 0];
  for (const frame of frames) {
    if (frame.type !== 'update') continue;
    if (Number(frame.forgotten?.[0]) > complete) throw new Error('a deletion overtook a report');
    for (const { host, timestamp, older = false } of frame.reports) {
      if (seen.has(timestamp)) throw new Error(`report ${timestamp} is a duplicate`);
      if (older !== timestamp < (newest.get(host) ?? 0))
        throw new Error(`report ${timestamp} has a wrong older`);
      seen.add(timestamp);
      if (!older) newest.set(host, timestamp);
    }
    while (seen.has(complete + 1)) complete++;
    const index = frame.position?.indexes[0] ?? lastPosition;
    if (index > complete || index < lastPosition) throw new Error(`position ${index} is out of order`);
    lastPosition = index;
  }
  if (lastPosition !== sent) throw new Error(`the last position is ${lastPosition} of ${sent}`);
}

function forEachSeed(check: (random: Random) => void): void {
  for (let seed = 1; seed <= SEEDS; seed++) {
    try {
      check(new SeededRandom(seed));
    } catch (error) {
      throw new Error(`seed ${seed}: ${String(error)}`, { cause: error });
    }
  }
}

function fuzzIntact(): void {
  forEachSeed((random) => {
    const { link, sent, samples } = runSession(random, (bytes) => bytes);
    checkFrames(link.frames, sent);
    expect(
      link.frames.filter(({ type }) => type === 'samples'),
      'samples in order',
    ).toMatchObject(samples);
    expect([link.sender.closed, link.receiver.closed]).toEqual([undefined, undefined]);
    expect(link.sender.bufferedBytes, 'unacknowledged bytes').toBe(0);
  });
}

function mutate(random: Random, original: Uint8Array): Uint8Array {
  const below = (bound: number): number => randomBelow(random, bound);
  const bytes = original.slice();
  const at = below(below(2) === 0 ? Math.min(bytes.length, 16) : bytes.length);
  const shapes = [
    () => bytes.fill(below(256), at, at + 1),
    () => bytes.fill((bytes[at] ?? 0) ^ (1 << below(3)), at, at + 1),
    () => bytes.subarray(0, at),
    () => bytes.subarray(at),
    () => wire.concatBytes([bytes, bytes]),
    () => Uint8Array.from({ length: below(40) }, () => (below(2) === 0 ? 0 : below(256))),
  ];
  return shapes[below(shapes.length)]?.() ?? bytes;
}

/** Returns the number of sessions that each decoder rejected. */
function fuzzCorrupt(): { sender: number; receiver: number } {
  const rejected = { sender: 0, receiver: 0 };
  for (let round = 1; round <= 4; round++)
    forEachSeed((random) => {
      const corrupt: Corrupt = (bytes) =>
        randomBelow(random, 8 * round) === 0 ? mutate(random, bytes) : bytes;
      const { sender, receiver, portCloses } = runSession(random, corrupt).link;
      expect(portCloses).toBe(sender.closed === undefined ? 0 : 1);
      expect(sender.bufferedBytes).toBeGreaterThanOrEqual(0);
      if (sender.closed !== undefined) rejected.sender++;
      else if (receiver.closed !== undefined) rejected.receiver++;
    });
  return rejected;
}

test('loss, duplication and reordering cause no gap, duplicate or early position', fuzzIntact, 120_000);

test('corrupt bytes close a session at most once, and neither decoder throws', () => {
  const { sender, receiver } = fuzzCorrupt();
  expect(Math.min(sender, receiver)).toBeGreaterThan(SEEDS / 10);
}, 120_000);

test.each(['null', '1', '"a"', '[]', '{}', '{"host":{"toString":1}}'])(
  '%s in any field never throws',
  (value) => {
    const fields = { v: '1', type: '"update"', id: '"s"', reports: '[{"host":"a"}]', position: '{}' };
    for (const field of Object.keys(fields))
      for (const text of [value, `[${value}]`, '{"toString":1}']) {
        const pairs = Object.entries({ ...fields, [field]: text }).map(([name, json]) => `"${name}":${json}`);
        const payload = wire.encodeText(`{${pairs.join(',')}}`);
        const datagram = wire.encodeDatagram({ sequence: 2, follows: 0, index: 0, count: 1, payload });
        expect(() => new Link().deliver([datagram])).not.toThrow();
      }
  },
);

test.each<[string, () => unknown, () => unknown, RegExp]>([
  [
    'tail losses are not repaired',
    () => vi.spyOn(DatagramSender.prototype, 'tick').mockReturnValue(),
    fuzzIntact,
    /the last position|unacknowledged bytes/,
  ],
  [
    'a deletion is no barrier',
    () => {
      const { routeFrame } = routes;
      vi.spyOn(routes, 'routeFrame').mockImplementation((data) => ({ ...routeFrame(data), barrier: false }));
    },
    fuzzIntact,
    /a deletion overtook/,
  ],
  [
    'samples travel as datagrams',
    () => {
      const { routeFrame } = routes;
      vi.spyOn(routes, 'routeFrame').mockImplementation((data) =>
        String(data).includes('"samples"')
          ? { via: 'datagrams', parts: [wire.encodeText(String(data))] }
          : routeFrame(data),
      );
    },
    fuzzIntact,
    /samples in order/,
  ],
  [
    'frames are passed on unchanged',
    () =>
      vi.spyOn(FrameOrder.prototype, 'deliver').mockImplementation((_first, _last, frame, output) => {
        if (frame) output.push(frame);
      }),
    fuzzIntact,
    /out of order|wrong older/,
  ],
  [
    'a datagram header is read before its length is checked',
    () => {
      const { decodeDatagram } = wire;
      vi.spyOn(wire, 'decodeDatagram').mockImplementation((bytes) => {
        new DataView(bytes.slice().buffer).getUint8(9);
        return decodeDatagram(bytes);
      });
    },
    fuzzCorrupt,
    /RangeError/,
  ],
])('the fuzzer finds a planted bug: %s', { tags: ['full'], timeout: 120_000 }, (_, plant, fuzz, symptom) => {
  plant();
  expect(fuzz).toThrow(symptom);
});
