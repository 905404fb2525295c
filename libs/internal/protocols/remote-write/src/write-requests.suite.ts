/** An encoder of remote_write requests that shares no code with the decoder. */
import { createRequire } from 'node:module';
import type { SampleRequest } from '@ringwatch/samples';

export const snappy = createRequire(import.meta.url)('snappyjs') as {
  readonly compress: (bytes: Buffer) => Buffer;
};

export interface TestSeries {
  readonly labels: readonly (readonly [name: string, value: string])[];
  readonly samples: readonly (readonly [timeMs: number, value: number | 'stale'])[];
  /** Encoded fields to append. */
  readonly extra?: Buffer;
}

export function varint(value: number): Buffer {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, BigInt(value));
  for (; rest >= 0x80n; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  return Buffer.from([...bytes, Number(rest)]);
}

/** Encodes a length-delimited field. Like Go's encoder, it omits an empty string. */
export function field(number: number, ...parts: readonly (Buffer | string)[]): Buffer {
  if (parts[0] === '') return Buffer.alloc(0);
  const bytes = Buffer.concat(parts.map((part) => Buffer.from(part)));
  return Buffer.concat([varint(number * 8 + 2), varint(bytes.length), bytes]);
}

/** Encodes a varint field, unless it is 0. */
export function integer(number: number, value: number): Buffer {
  return value === 0 ? Buffer.alloc(0) : Buffer.concat([varint(number * 8), varint(value)]);
}

function samplesOf({ samples, extra = Buffer.alloc(0) }: TestSeries): Buffer[] {
  const encoded = samples.map(([timeMs, value]) => {
    const double = Buffer.from('09020000000000f07f', 'hex');
    if (value !== 'stale') double.writeDoubleLE(value, 1);
    return field(2, Object.is(value, 0) ? Buffer.alloc(0) : double, integer(2, timeMs));
  });
  return [...encoded, extra];
}

/** Returns an uncompressed request. */
export function encodeRequest(version: 1 | 2, all: readonly TestSeries[]): Buffer {
  if (version === 1) {
    const labelsOf = ({ labels }: TestSeries): Buffer[] =>
      labels.map(([name, value]) => field(1, field(1, name), field(2, value)));
    return Buffer.concat(all.map((series) => field(1, ...labelsOf(series), ...samplesOf(series))));
  }
  const refs = new Map([['', 0]]);
  const refOf = (text: string): Buffer => varint(refs.get(text) ?? refs.set(text, refs.size).size - 1);
  const encoded = all.map((series) =>
    field(5, field(1, ...series.labels.flat().map(refOf)), ...samplesOf(series)),
  );
  return Buffer.concat([...Array.from(refs.keys(), (text) => field(4, Buffer.from(text))), ...encoded]);
}

export type Row = readonly [hostId: string, key: string, timeMs: number, value: number | 'stale'];

export function rowsOf({ batch }: SampleRequest): Row[] {
  return batch.hosts.flatMap((host) =>
    host.keys.map((key, i): Row => {
      const value = host.isStaleAt(i) ? 'stale' : (host.values[i] as number);
      return [host.hostId, key, host.timesMs[i] as number, value];
    }),
  );
}
