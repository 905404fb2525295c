import { expect, test } from 'vitest';
import { encodeFrame, type ServerFrame } from '../frame.ts';
import { CLOSE_POLICY, CLOSE_TRY_AGAIN, FRAME_SIZE_MAX } from '../limits.ts';
import { Link, report, update } from './link.suite.ts';
import { ACKS_PER_SECOND_MAX, REPAIR_AFTER_MS } from './sender.ts';
import {
  ACK_EVERY_MS,
  CLOSE_PROTOCOL_ERROR,
  CLOSE_TOO_BIG,
  DATAGRAM_BYTES_MAX,
  encodeDatagram,
  encodeMessage,
  encodeText,
  MessageKind,
  MISSING_PER_ACK_MAX,
  UNACKNOWLEDGED_BYTES_MAX,
  UNACKNOWLEDGED_COUNT_MAX,
} from './wire.ts';

const position = (index: number) => ({ position: { logId: 'log', indexes: [index] } });
const schemas = [{ id: 0, keys: ['up'] }];

test('an update is split between reports, a large report is fragmented, and -0 survives', () => {
  const link = new Link();
  const small = Array.from({ length: 50 }, (_, index) => report(`hôte-${index}`, 1, 10));
  const reports = [...small, report('large', 1, 10_000), { ...report('zero', 1), values: [-0, null] }];
  link.send(update(reports, { skipped: 3, ...position(7) }));
  expect(link.downstream).toEqual([]);
  expect(Math.max(...link.datagrams.map(({ length }) => length))).toBe(DATAGRAM_BYTES_MAX);
  link.deliver();
  expect(link.reports).toEqual(reports);
  expect(link.frames.filter((frame) => 'position' in frame || 'skipped' in frame)).toEqual([
    link.frames.at(-1),
  ]);
});

test('an update that would need too many datagrams uses the stream', () => {
  const link = new Link();
  link.send(update([report('a', 1, 50_000)]));
  link.flushStream();
  expect([link.datagrams.length, link.reports.length]).toEqual([0, 1]);
});

test('a loss delays no later report, and the repaired report is older and releases the position', () => {
  const link = new Link();
  link.send(update([report('a', 1), report('b', 1)]), update([report('a', 2)], position(2)));
  link.deliver(link.datagrams.slice(1));
  expect(link.frames).toMatchObject([{ reports: [{ timestamp: 2 }] }]);
  expect(link.frames[0]).not.toHaveProperty('position');
  link.advance(50);
  link.deliver(); // The originals arrive after the repair.
  expect(link.frames.slice(1)).toMatchObject([{}, { reports: [], ...position(2) }]);
  expect(link.reports).toEqual([report('a', 2), { ...report('a', 1), older: true }, report('b', 1)]);
});

test('the loss of the last datagram is repaired once, after a timeout', () => {
  const link = new Link();
  link.send(update([report('a', 1)]));
  link.advance(REPAIR_AFTER_MS - 1);
  expect(link.reports).toEqual([]);
  for (const nowMs of [REPAIR_AFTER_MS, 10 * REPAIR_AFTER_MS]) link.sender.tick(nowMs);
  expect(link.downstream).toHaveLength(1);
  link.flushStream();
  expect(link.reports).toEqual([report('a', 1)]);
});

test('more losses than one acknowledgement can list are all repaired', () => {
  const link = new Link();
  const count = 2 * MISSING_PER_ACK_MAX;
  for (let index = 0; index < count; index++) link.send(update([report('a', index)]));
  link.deliver(link.datagrams.slice(-1));
  link.advance(50);
  link.advance(50);
  expect(link.reports).toHaveLength(count);
});

test('a datagram waits for its schema, but not for a pong', () => {
  const link = new Link();
  link.send(update([report('a', 1)], { schemas }), update([report('a', 2)]));
  link.deliver();
  expect(link.frames).toEqual([]);
  link.flushStream();
  link.send({ type: 'pong', serverTimeMs: 1 }, update([report('a', 3)]));
  link.deliver();
  expect(link.reports.map(({ timestamp }) => timestamp)).toEqual([1, 2, 3]);
});

test.each<ServerFrame>([
  update([], { forgotten: ['a'] }),
  { type: 'resumed', id: 's' },
  { type: 'reset', id: 's', reason: 'source_reset' },
  {
    type: 'snapshot',
    id: 's',
    serverTimeMs: 1,
    first: true,
    complete: true,
    schemas,
    hosts: [],
    reports: [],
  },
])('no earlier report arrives after the barrier %j', (barrier) => {
  const link = new Link();
  link.send(update([report('a', 1)]), barrier);
  link.flushStream();
  link.deliver();
  expect(link.frames).toMatchObject([update([report('a', 1)]), barrier]);
});

test('stream frames and datagrams count as unsent until they are acknowledged', () => {
  const link = new Link();
  const frames = [update([], { schemas }), update([report('a', 1)])];
  link.send(...frames);
  link.flushStream();
  link.deliver();
  expect(link.sender.bufferedBytes).toBe(frames.map(encodeFrame).join('').length);
  link.advance(ACK_EVERY_MS);
  expect(link.sender.bufferedBytes).toBe(0);
});

test('a fast reader acknowledges without waiting for its timer', () => {
  const link = new Link();
  link.send(update([report('a', 1, 5_000)]));
  link.deliver();
  link.flushStream();
  expect(link.sender.bufferedBytes).toBe(0);
});

test('the close code and reason reach the client before the port closes', () => {
  const link = new Link();
  link.sender.close(CLOSE_POLICY, 'the token was revoked');
  link.sender.close(CLOSE_TRY_AGAIN, 'a second close');
  link.send(update([report('a', 1)]));
  link.flushStream();
  expect(link.receiver.closed).toEqual({ code: CLOSE_POLICY, reason: 'the token was revoked' });
  expect([link.portCloses, link.datagrams.length]).toEqual([1, 0]);
});

test.each([
  ['count', encodeText(encodeFrame(update([]))), UNACKNOWLEDGED_COUNT_MAX],
  ['size', encodeText(encodeFrame(update([])).padEnd(1 << 20)), UNACKNOWLEDGED_BYTES_MAX >> 20],
])('the %s of unacknowledged frames is limited', (_, frame, allowed) => {
  const { sender } = new Link();
  for (let index = 0; index < allowed; index++) sender.send(frame);
  expect(sender.closed).toBeUndefined();
  sender.send(frame);
  expect(sender.closed?.code).toBe(CLOSE_TRY_AGAIN);
});

test('a client frame of the maximum size is accepted, and a larger length prefix closes the session', () => {
  const link = new Link();
  link.receiver.send('x'.repeat(FRAME_SIZE_MAX));
  link.flushStream();
  expect(link.clientFrames[0]).toHaveLength(FRAME_SIZE_MAX);
  link.sender.receive(
    encodeMessage(MessageKind.clientFrame, [], new Uint8Array(FRAME_SIZE_MAX + 1)).slice(0, 4),
  );
  link.flushStream();
  expect(link.receiver.closed).toEqual({
    code: CLOSE_TOO_BIG,
    reason: expect.stringContaining('limit 65536'),
  });
});

test.each([
  ['an empty message', new Uint8Array(4)],
  ['a server message', encodeMessage(MessageKind.close, [1000])],
  ['invalid UTF-8', encodeMessage(MessageKind.clientFrame, [], Uint8Array.of(0xff))],
  ['a truncated acknowledgement', encodeMessage(MessageKind.ack, [0])],
  ['an acknowledgement of unsent data', encodeMessage(MessageKind.ack, [2, 2])],
  ['a repeated request for one repair', encodeMessage(MessageKind.ack, [0, 1, 1, 1])],
])('%s from the client closes the session', (_, bytes) => {
  const link = new Link();
  link.send(update([]));
  expect(link.sender.receive(bytes)).toEqual([]);
  expect([link.sender.closed?.code, link.portCloses]).toEqual([CLOSE_PROTOCOL_ERROR, 1]);
});

test('a flood of acknowledgements closes the session', () => {
  const { sender } = new Link();
  for (let sent = 0; sent <= ACKS_PER_SECOND_MAX; sent++)
    sender.receive(encodeMessage(MessageKind.ack, [0, 0]));
  expect(sender.closed?.code).toBe(CLOSE_POLICY);
});

test('the receiver limits the count and the size of frames behind a loss', () => {
  const fragment = (sequence: number): Uint8Array =>
    encodeDatagram({ sequence, follows: 1, index: 0, count: 1, payload: new Uint8Array(990) });
  const [far, full] = [new Link(), new Link()];
  far.deliver([fragment(UNACKNOWLEDGED_COUNT_MAX + 1)]);
  full.deliver(Array.from({ length: UNACKNOWLEDGED_BYTES_MAX / 990 + 1 }, (_, index) => fragment(2 + index)));
  expect([far.receiver.closed?.code, full.receiver.closed?.code]).toEqual([
    CLOSE_PROTOCOL_ERROR,
    CLOSE_TOO_BIG,
  ]);
});

test('a frame of an unknown type is ignored and acknowledged', () => {
  const link = new Link();
  link.sender.send('{"v":1,"type":"future"}');
  link.advance(0);
  link.advance(ACK_EVERY_MS);
  expect([link.frames, link.receiver.closed, link.sender.bufferedBytes]).toEqual([[], undefined, 0]);
});
