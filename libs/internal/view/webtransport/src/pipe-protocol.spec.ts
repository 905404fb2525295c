import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { encodeMessage, MessageDecoder, PAYLOAD_BYTES_MAX } from './pipe-protocol.ts';

const message = fc.record(
  { type: fc.nat(255), session: fc.integer({ min: 0, max: 0xffff_ffff }), payload: fc.uint8Array() },
  { noNullPrototype: true },
);

test('messages survive any split of the pipe into chunks', async () => {
  await fc.assert(
    fc.property(fc.array(message), fc.array(fc.nat(30)), (messages, sizes) => {
      const bytes = Buffer.concat(
        messages.map(({ type, session, payload }) => encodeMessage(type, session, payload)),
      );
      const decoder = new MessageDecoder();
      let offset = 0;
      const decoded = [...sizes, bytes.length].flatMap((size) =>
        decoder.push(bytes.subarray(offset, (offset += size))),
      );
      expect(decoded).toEqual(messages);
    }),
  );
});

test('an oversized payload is rejected by its header', () => {
  const header = encodeMessage(1, 1, new Uint8Array(PAYLOAD_BYTES_MAX + 1)).subarray(0, 9);
  expect(() => new MessageDecoder().push(header)).toThrow('1048577 bytes (limit 1048576)');
});
