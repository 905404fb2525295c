/** Decodes Prometheus' XOR chunks, which tsdb/docs/format/chunks.md in its repository specifies. Hot path. */
import type { SampleSeries } from '@ringwatch/samples';
import { BitReader, corruptChunk, XorFloat } from './chunk-bits.ts';

/** The code of the encoding in a chunk's message. */
export const XOR_ENCODING = 1;
/** The width of a change of the time step, by the number of set bits before it. */
export const STEP_WIDTHS = [0, 14, 17, 20];
const VARINT_BYTES_MAX = 10;

/** @throws {Fault} `data_loss`. */
export function decodeXorChunk(key: string, bytes: Uint8Array): SampleSeries {
  const reader = new BitReader(bytes);
  const count = reader.bits(16);
  if (count > 4 * bytes.length) throw corruptChunk('it is truncated');
  const timestamps = new Float64Array(count);
  const values = new Float64Array(count);
  if (count === 0) return { key, timestamps, values, stale: undefined };
  const zigzag = readVarint(reader);
  const float = new XorFloat(reader);
  let stale: Uint8Array | undefined;
  let timeMs = zigzag % 2 === 0 ? zigzag / 2 : -(zigzag + 1) / 2;
  let stepMs = 0;
  for (let i = 0; i < count; i++) {
    if (i > 0) {
      stepMs += i === 1 ? readVarint(reader) : readStepChange(reader);
      timeMs += stepMs;
      float.next();
    }
    timestamps[i] = timeMs;
    values[i] = float.value;
    if (!float.isStale) continue;
    stale ??= new Uint8Array(count);
    stale[i] = 1;
  }
  return { key, timestamps, values, stale };
}

function readVarint(reader: BitReader): number {
  let result = 0;
  for (let i = 0; i < VARINT_BYTES_MAX; i++) {
    const byte = reader.bits(8);
    result += (byte & 0x7f) * 128 ** i;
    if (byte < 0x80) return result;
  }
  throw corruptChunk('a varint is too long');
}

function readStepChange(reader: BitReader): number {
  const width = STEP_WIDTHS[reader.ones(STEP_WIDTHS.length)];
  if (width === 0) return 0;
  if (width === undefined) return reader.bits(32) * 2 ** 32 + (reader.bits(32) >>> 0);
  const raw = reader.bits(width);
  return raw > 1 << (width - 1) ? raw - (1 << width) : raw;
}
