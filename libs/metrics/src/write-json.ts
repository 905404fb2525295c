/**
 * Writes the codec `json` (json-codec.ts) as bytes, without a string in between: every raw report in Redis is
 * one. Hot path: texts that are made one after the other share an allocation.
 *
 * Tested by codecs.spec.ts.
 */
import { NUMBER_BYTES_MAX, writeNumber } from './decimal-text.ts';
import type { Report } from './report.ts';
import type { Schema } from './schema.ts';

const SLAB_BYTES = 256 * 1024;
/** Of a UTF-16 code unit in UTF-8. */
const UNIT_BYTES_MAX = 3;
const COMMA = 0x2c;

/** `"key":` of each column, padded to words of four bytes, in which they are copied. */
interface QuotedKeys {
  readonly words: Int32Array;
  /** Of each, without its padding. */
  readonly bytes: Int32Array;
}

const quotedKeys = new WeakMap<Schema, QuotedKeys>();
let slab = newSlab(0);

/**
 * The canonical JSON text of a report in UTF-8: what `JSON.stringify(toPlain(report))` gives, several times
 * faster, but with -0 as it is. Copy what is kept for long: it holds 256 KiB in memory.
 */
export function encodeJsonReport(report: Report): Buffer {
  const { hostId, timestamp, intervalMs, labels, schema, values, late } = report;
  const interval = intervalMs > 0 ? `,"intervalMs":${intervalMs}` : '';
  const labelled = labels === undefined ? '' : `,"labels":${JSON.stringify(labels)}`;
  const host = JSON.stringify(hostId);
  const head = `{"hostId":${host},"timestamp":${timestamp}${interval}${labelled},"metrics":{`;
  const tail = late ? '},"late":true}' : '}}';
  const keys = quotedKeysOf(schema);
  const metricsBytesMax = keys.words.byteLength + keys.bytes.length * (NUMBER_BYTES_MAX + 1);
  const bytesMax = head.length * UNIT_BYTES_MAX + metricsBytesMax + tail.length;
  if (slab.used + bytesMax > slab.bytes.length) slab = newSlab(Math.max(SLAB_BYTES, bytesMax));
  const { bytes, used: start } = slab;
  let end = writeMetrics(start + bytes.write(head, start), keys, values);
  for (let i = 0; i < tail.length; i++) bytes[end++] = tail.charCodeAt(i);
  slab.used = end;
  return bytes.subarray(start, end);
}

/** @returns where they end in the slab. */
function writeMetrics(start: number, { words, bytes: keyBytes }: QuotedKeys, values: Buffer): number {
  const { bytes, view } = slab;
  const numbers = new DataView(values.buffer, values.byteOffset, values.length);
  let end = start;
  for (let column = 0, word = 0; column < keyBytes.length; column++) {
    const valueAt = end + (keyBytes[column] as number);
    for (let at = end; at < valueAt; at += 4) view.setInt32(at, words[word++] as number, true);
    const value = numbers.getFloat64(column * 8, true);
    if (Number.isNaN(value)) continue; // What follows is written over its key.
    end = writeNumber(bytes, valueAt, value);
    bytes[end++] = COMMA;
  }
  return end > start ? end - 1 : end;
}

function quotedKeysOf(schema: Schema): QuotedKeys {
  const known = quotedKeys.get(schema);
  if (known !== undefined) return known;
  const quoted = schema.keys.map((key) => Buffer.from(`${JSON.stringify(key)}:`));
  const padded = Buffer.concat(quoted.flatMap((key) => [key, Buffer.alloc(-key.length & 3)]));
  const keys = {
    words: Int32Array.from({ length: padded.length / 4 }, (_, word) => padded.readInt32LE(word * 4)),
    bytes: Int32Array.from(quoted, ({ length }) => length),
  };
  quotedKeys.set(schema, keys);
  return keys;
}

function newSlab(size: number): { readonly bytes: Buffer; readonly view: DataView; used: number } {
  const bytes = Buffer.allocUnsafeSlow(size);
  return { bytes, view: new DataView(bytes.buffer, bytes.byteOffset, size), used: 0 };
}
