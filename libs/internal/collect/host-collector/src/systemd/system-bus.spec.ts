import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { setImmediate as nextTick } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { Fault, randomBelow } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { caseCount } from '../../../../../../tools/services/seeds.mjs';
import { writeTree } from '../fixture-tree.suite.ts';
import { decodeReply, measureMessage } from './dbus-wire.ts';
import { CALL_TIMEOUT_MS, SystemBus } from './system-bus.ts';

/**
 * The bytes from dbus-daemon 1.14 and systemd 252: the authentication, a signal, and the replies to `Hello`,
 * the property `NFailedUnits`, `GetUnit` for a missing unit, and `ListUnits`.
 */
const RECORDING = readFileSync(new URL('../../testdata/system-bus.bin', import.meta.url));
const CALL = { destination: 'org.example', path: '/', interface: 'org.example', member: 'Get' };

async function startBus(serve: (socket: Socket) => unknown, clock = new FakeClock()): Promise<SystemBus> {
  const path = `${writeTree({})}/bus`;
  const server = createServer((socket) => {
    onTestFinished(() => void socket.destroy());
    socket.on('error', () => undefined);
    socket.once('data', () => serve(socket));
  });
  await once(server.listen(path), 'listening');
  onTestFinished(() => void server.close());
  return new SystemBus(path, clock);
}

test.each([1, 7, 65_536])('recorded replies reach their calls in chunks of %i bytes', async (size) => {
  const bus = await startBus(async (socket) => {
    for (let at = 0; at < RECORDING.length; at += size) {
      socket.write(RECORDING.subarray(at, at + size));
      await nextTick();
    }
  });
  const count = bus.call(CALL);
  const missing = bus.call(CALL).catch((error: unknown) => error);
  const units = bus.call(CALL);
  expect(await count).toBe(1);
  expect(await missing).toMatchObject({
    code: 'failed_precondition',
    detail: expect.stringMatching(/NoSuchUnit/),
  });
  const path = '/org/freedesktop/systemd1/unit/exhausted_2eservice';
  expect(await units).toContainEqual([
    'exhausted.service',
    '/bin/false',
    'loaded',
    'failed',
    'failed',
    '',
    path,
    0,
    '',
    '/',
  ]);
});

test.each([
  ['rejects the user', 'DATA\r\nREJECTED EXTERNAL\r\n', /rejected the agent's user/],
  ['announces a huge message', `DATA\r\nOK 1f\r\n${'l'.repeat(16)}`, /limit 16777216/],
  ['closes the connection', '', /closed the connection/],
])('a call fails if the bus %s, and the next call connects again', async (_, response, reason) => {
  const responses = [response, RECORDING];
  const bus = await startBus((socket) => socket.end(responses.shift() ?? ''));
  await expect(bus.call(CALL)).rejects.toThrow(reason);
  expect(await bus.call(CALL)).toBe(1);
});

test('a call to a silent bus times out', async () => {
  const clock = new FakeClock();
  const bus = await startBus(() => clock.advance(CALL_TIMEOUT_MS), clock);
  await expect(bus.call(CALL)).rejects.toThrow('no reply from org.example within 5 s');
});

/** Decodes corrupted messages of the recording. Returns the first error that is not a fault. */
function fuzz(decode: typeof decodeReply, seed: number): unknown {
  const random = new SeededRandom(seed);
  const messages: Buffer[] = [];
  for (let rest = RECORDING.subarray(RECORDING.indexOf('\r\nl') + 2); rest.length > 0;) {
    messages.push(rest.subarray(0, measureMessage(rest)));
    rest = rest.subarray(measureMessage(rest));
  }
  const bytes = Buffer.from('\0\u0001\u00ffBav()sugy', 'latin1');
  for (let i = 0; i < caseCount(20_000); i++) {
    const message = Buffer.from(messages[randomBelow(random, messages.length)] as Buffer);
    for (let changes = 1 + randomBelow(random, 4); changes > 0; changes--)
      message[randomBelow(random, Math.min(message.length, 160))] = bytes.readUInt8(
        randomBelow(random, bytes.length),
      );
    try {
      decode(message);
    } catch (error) {
      if (!(error instanceof Fault)) return error;
    }
  }
  return undefined;
}

test.each([1, 2])('a corrupt message causes only a fault (seed %i)', (seed) => {
  expect(fuzz(decodeReply, seed)).toBeUndefined();
});

test('the fuzzer finds a decoder that trusts the length of the header fields', () => {
  const planted: typeof decodeReply = (message) => {
    message.readUInt8(message.readUInt32LE(12));
    return decodeReply(message);
  };
  expect(fuzz(planted, 1)).toBeInstanceOf(RangeError);
});
