import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { PieceBuffer } from './piece-buffer.ts';

const PIECE_BYTES = 256 * 1024;

test('buffers that are written in turns keep their own content, in bounded pieces', async () => {
  const write = fc.record({
    buffer: fc.nat(1),
    isText: fc.boolean(),
    unit: fc.constantFrom('a', 'é', '€', '😀'),
    count: fc.oneof(fc.nat(5), fc.nat(150_000)),
  });
  await fc.assert(
    fc.property(fc.array(write, { maxLength: 8 }), (writes) => {
      const sizes = [0, 0];
      const texts = ['', ''];
      const buffers = sizes.map((_, i) => new PieceBuffer((bytes) => void (sizes[i] = bytes)));
      for (const { buffer, isText, unit, count } of writes) {
        const text = unit.repeat(count);
        texts[buffer] += text;
        if (isText) buffers[buffer]!.writeText(text);
        else buffers[buffer]!.writeBytes(Buffer.from(text));
      }
      for (const [i, pieces] of buffers.map((buffer) => buffer.finish()).entries()) {
        expect(Buffer.concat(pieces).equals(Buffer.from(texts[i]!))).toBe(true);
        expect(sizes[i]).toBe(Buffer.byteLength(texts[i]!));
        expect(pieces.every(({ length }) => length > 0 && length <= PIECE_BYTES)).toBe(true);
      }
    }),
    { numRuns: 60 },
  );
});
