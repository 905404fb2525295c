/**
 * Encodes reports in the `json` codec (json-codec.ts) directly into bytes, without an intermediate string.
 * Hot path: Redis stores raw reports in this codec, and consecutive results share one slab allocation.
 *
 * Tested by codecs.spec.ts.
 */
import { BufferView } from './buffer-view.ts';
import { NUMBER_BYTES_MAX, writeAscii, writeNumber } from './decimal-text.ts';
import type { Report } from './report.ts';
import type { Schema } from './schema.ts';

const SLAB_BYTES = 256 * 1024;
/** Maximum UTF-8 bytes per UTF-16 code unit. */
const UNIT_BYTES_MAX = 3;
/** Maximum size of a report's JSON, excluding the host id, labels and metrics. */
const FRAME_BYTES_MAX = 128;
/** Keys are copied as doubles. That preserves their bits, because 8 bytes of UTF-8 never form a NaN. */
const WORD_BYTES = 8;
const COMMA = 0x2c;

/** The text `"key":` of each column, padded to 8-byte words. */
interface QuotedKeys {
  readonly words: Float64Array;
  /** The unpadded byte length of each key. */
  readonly bytes: Int32Array;
}

interface Slab {
  readonly memory: ArrayBufferLike;
  readonly bytes: Buffer;
  readonly view: DataView;
  used: number;
}

const quotedKeys = new WeakMap<Schema, QuotedKeys>();
let slab = newSlab(0);
/** Caches the JSON prefix of the last host, because a host's reports are encoded consecutively. */
let opening = { hostId: '', bytes: openingOf('') };

/**
 * Returns the canonical JSON of a report in UTF-8. It equals `JSON.stringify(toPlain(report))`, except that
 * -0 is preserved, and is several times faster. The result pins a 256 KiB slab, so copy it to keep it for
 * long.
 */
export function encodeJsonReport(report: Report): Buffer {
  const { hostId, timestamp, intervalMs, labels, schema, values, late } = report;
  if (hostId !== opening.hostId) opening = { hostId, bytes: openingOf(hostId) };
  const head = opening.bytes;
  const labelled = labels === undefined ? '' : `,"labels":${JSON.stringify(labels)}`;
  const keys = quotedKeysOf(schema);
  const metricsBytesMax = keys.words.byteLength + keys.bytes.length * (NUMBER_BYTES_MAX + 1);
  const bytesMax = FRAME_BYTES_MAX + head.length + labelled.length * UNIT_BYTES_MAX + metricsBytesMax;
  if (slab.used + bytesMax > slab.bytes.length) slab = newSlab(Math.max(SLAB_BYTES, bytesMax));
  const { memory, bytes, view, used: start } = slab;
  bytes.set(head, start);
  // Adding 0 turns a timestamp of -0 into 0.
  let end = writeNumber(view, start + head.length, timestamp + 0);
  if (intervalMs > 0) end = writeNumber(view, writeAscii(view, end, ',"intervalMs":'), intervalMs);
  if (labelled !== '') end += bytes.write(labelled, end);
  end = writeMetrics(view, writeAscii(view, end, ',"metrics":{'), keys, values);
  slab.used = writeAscii(view, end, late ? '},"late":true}' : '}}');
  return new BufferView(memory, start, slab.used - start);
}

function openingOf(hostId: string): Buffer {
  return Buffer.from(`{"hostId":${JSON.stringify(hostId)},"timestamp":`);
}

/** Writes the metrics and returns the end offset. */
function writeMetrics(out: DataView, start: number, { words, bytes }: QuotedKeys, values: Buffer): number {
  const numbers = new DataView(values.buffer, values.byteOffset, values.length);
  let end = start;
  for (let column = 0, word = 0; column < bytes.length; column++) {
    const valueAt = end + (bytes[column] as number);
    for (let at = end; at < valueAt; at += WORD_BYTES) out.setFloat64(at, words[word++] as number, true);
    const value = numbers.getFloat64(column * 8, true);
    if (Number.isNaN(value)) continue; // The next key overwrites this one.
    end = writeNumber(out, valueAt, value);
    out.setUint8(end++, COMMA);
  }
  return end > start ? end - 1 : end;
}

function quotedKeysOf(schema: Schema): QuotedKeys {
  const known = quotedKeys.get(schema);
  if (known !== undefined) return known;
  const quoted = schema.keys.map((key) => Buffer.from(`${JSON.stringify(key)}:`));
  const padded = Buffer.concat(quoted.flatMap((key) => [key, Buffer.alloc(-key.length & (WORD_BYTES - 1))]));
  const length = padded.length / WORD_BYTES;
  const keys = {
    words: Float64Array.from({ length }, (_, word) => padded.readDoubleLE(word * WORD_BYTES)),
    bytes: Int32Array.from(quoted, (key) => key.length),
  };
  quotedKeys.set(schema, keys);
  return keys;
}

function newSlab(size: number): Slab {
  const bytes = Buffer.allocUnsafeSlow(size);
  return { memory: bytes.buffer, bytes, view: new DataView(bytes.buffer), used: 0 };
}
