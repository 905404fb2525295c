import { describe, expect, test } from 'vitest';
import { FRAME_HEADER_BYTES, frameAt, FrameWriter, hasFrameAfter, sectionAt } from './wal-frame.ts';

const SALT = 0x1234_5679;

/** A frame at `offset` with one section per text. */
function frameOf(texts: readonly string[], offset = 0, { salt = SALT, number = 7 } = {}): Buffer {
  const writer = new FrameWriter();
  writer.begin(salt);
  for (const [i, text] of texts.entries()) {
    writer.beginSection(i + 1, 3);
    writer.data(Buffer.from(text));
    writer.endSection();
  }
  return Buffer.from(writer.finish(number, offset));
}

describe('frame', () => {
  test('round-trips its sections, number and size', () => {
    const bytes = frameOf(['a', '', 'sixteen bytes ..']);
    const frame = frameAt(bytes, 0, SALT);
    expect(frame).toMatchObject({ at: 0, number: 7, sizeBytes: bytes.length });
    const bodies = frame?.sections.map(({ bodyAt, bodyBytes }) =>
      bytes.toString('latin1', bodyAt, bodyAt + bodyBytes),
    );
    expect(bodies).toEqual(['a', '', 'sixteen bytes ..']);
    expect(frame?.sections.map(({ group, kind }) => [group, kind])).toEqual(
      [1, 2, 3].map((group) => [group, 3]),
    );
  });

  test('keeps numbers beyond 32 bits', () => {
    const number = 2 ** 52 + 3;
    expect(frameAt(frameOf(['a'], 0, { number }), 0, SALT)?.number).toBe(number);
  });

  test('is invalid if any single bit is flipped', () => {
    const bytes = frameOf(['some text', 'more']);
    for (let at = 0; at < bytes.length; at++) {
      for (let bit = 0; bit < 8; bit++) {
        bytes[at] = (bytes[at] as number) ^ (1 << bit);
        expect([at, bit, frameAt(bytes, 0, SALT)]).toEqual([at, bit, undefined]);
        bytes[at] = (bytes[at] as number) ^ (1 << bit);
      }
    }
  });

  test('is invalid if it is truncated at any length', () => {
    const bytes = frameOf(['some text', 'more']);
    for (let length = 0; length < bytes.length; length++)
      expect(frameAt(bytes.subarray(0, length), 0, SALT)).toBeUndefined();
  });

  test('is invalid with another salt or at another offset', () => {
    const bytes = frameOf(['text'], 64);
    expect(frameAt(bytes, 0, SALT)).toBeUndefined();
    const moved = Buffer.concat([Buffer.alloc(64), bytes]);
    expect(frameAt(moved, 64, SALT)).toBeDefined();
    expect(frameAt(moved, 64, SALT + 2)).toBeUndefined();
  });

  test('is invalid if a section is replaced by a section of another frame', () => {
    const [one, other] = [frameOf(['aaaa', 'bbbb']), frameOf(['cccc', 'dddd'])];
    other.copy(one, FRAME_HEADER_BYTES, FRAME_HEADER_BYTES, FRAME_HEADER_BYTES + 24);
    expect(sectionAt(one, FRAME_HEADER_BYTES, one.length, SALT)).toBeDefined();
    expect(frameAt(one, 0, SALT)).toBeUndefined();
  });

  test('is found after corrupt bytes, at a multiple of 8', () => {
    const bytes = Buffer.concat([Buffer.alloc(40, 0xff), frameOf(['a'], 40)]);
    expect(hasFrameAfter(bytes, 0, SALT)).toBe(true);
    expect(hasFrameAfter(bytes, 40, SALT)).toBe(false);
  });

  test('forged inside a section without the salt is not recognized', () => {
    const forged = Buffer.concat([Buffer.alloc(64 - 48), frameOf(['forged'], 64, { salt: 1 })]);
    const bytes = frameOf([forged.toString('latin1')]);
    expect(hasFrameAfter(bytes, 0, SALT)).toBe(false);
  });

  test('larger than the buffer makes the writer grow, and a small frame still works afterwards', () => {
    const writer = new FrameWriter();
    for (const length of [3_000_000, 5]) {
      writer.begin(SALT);
      writer.beginSection(1, 1);
      writer.data(Buffer.alloc(length, 1));
      writer.endSection();
      const frame = frameAt(writer.finish(1, 0), 0, SALT);
      expect(frame?.sections[0]?.bodyBytes).toBe(length);
    }
  });
});
