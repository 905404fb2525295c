/**
 * Writes the codec `json` (json-codec.ts) as bytes, without a string in between: every raw report in Redis is
 * one. Hot path: texts that are made one after the other share an allocation.
 *
 * Tested by codecs.spec.ts.
 */
import { BufferView } from './buffer-view.ts';
import { NUMBER_BYTES_MAX, writeAscii, writeNumber } from './decimal-text.ts';
import type { Report } from './report.ts';
import type { Schema } from './schema.ts';

const SLAB_BYTES = 256 * 1024;
/** Of a UTF-16 code unit in UTF-8. */
const UNIT_BYTES_MAX = 3;
/** Of a text without its host, labels and metrics. */
const FRAME_BYTES_MAX = 128;
/** Keys are copied as doubles, which keep their bits: no eight bytes of UTF-8 are a NaN. */
const WORD_BYTES = 8;
const COMMA = 0x2c;

/** `"key":` of each column, padded to words. */
interface QuotedKeys {
  readonly words: Float64Array;
  /** Of each, without its padding. */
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
/** How the texts of a host begin: its reports are written one after the other. */
let opening = { hostId: '', bytes: openingOf('') };

/**
 * The canonical JSON text of a report in UTF-8: what `JSON.stringify(toPlain(report))` gives, several times
 * faster, but with -0 as it is. Copy what is kept for long: it holds 256 KiB in memory.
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
  // A time of -0 is 0.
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

/** @returns where they end. */
function writeMetrics(out: DataView, start: number, { words, bytes }: QuotedKeys, values: Buffer): number {
  const numbers = new DataView(values.buffer, values.byteOffset, values.length);
  let end = start;
  for (let column = 0, word = 0; column < bytes.length; column++) {
    const valueAt = end + (bytes[column] as number);
    for (let at = end; at < valueAt; at += WORD_BYTES) out.setFloat64(at, words[word++] as number, true);
    const value = numbers.getFloat64(column * 8, true);
    if (Number.isNaN(value)) continue; // What follows is written over its key.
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
