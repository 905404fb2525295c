/** Encodes `samples` entries. The format is described in sample-block.ts. Hot path. */
import { ByteWriter } from '@ringwatch/metrics';
import type { HostSamples, MetricMetadata } from '@ringwatch/samples';
import { ENTRY_HEADER_BYTES, writeEntryHeader } from '../entry.ts';
import { showsRunning } from '../liveness.ts';
import { writeKeys } from './key-list.ts';
import {
  BLOCK_HEADER_BYTES,
  GROUP_HEADER_BYTES,
  GroupFlag,
  VALUE_BYTES,
  type SampleGroup,
} from './sample-block.ts';
import type { SeriesTable } from './series-table.ts';

/** The samples of one host from position `from` (inclusive) to `to` (exclusive). */
export interface SampleSlice {
  readonly samples: HostSamples;
  readonly from: number;
  readonly to: number;
  readonly isDerived: boolean;
}

/** Decides how a group refers to the series of its samples. */
export interface SeriesNaming {
  /** The series in this table are written as numbers, and all others as keys. */
  readonly table: SeriesTable | undefined;
  /** Called for a series that must be written as a key. If it returns false, the sample is omitted. */
  readonly admits: (key: string, position: number) => boolean;
}

export interface SampleEntryOptions {
  /** See `SampleBlock.asOf` and `SampleBlock.copiedFrom`. */
  readonly asOf: number;
  readonly copiedFrom?: number;
  /** The leader's time, in Unix milliseconds. */
  readonly timeMs: number;
  readonly metadata?: readonly MetricMetadata[];
}

const REFERENCE_BYTES_MAX = 5;
const PADDING_BYTES_MAX = 7;
const OMITTED = 0x7fff_ffff;
const NO_KEYS: ReadonlyMap<string, number> = new Map();

/** Shared by all writers, so an entry must be finished before the next writer is created. */
const out = new ByteWriter();
/** Per sample of the current slice: its series number, the complement of its key's position, or OMITTED. */
let references = new Int32Array(4_096);

/** Builds one entry. It must be used synchronously, from its construction to {@link finish}. */
export class SampleEntryWriter {
  #groups = 0;
  #firstMs = Number.POSITIVE_INFINITY;
  #lastMs = Number.NEGATIVE_INFINITY;

  constructor() {
    out.at = 0;
  }

  /** Appends a group, unless all samples of the slice are omitted. @returns the number of its samples. */
  add(slice: SampleSlice, naming: SeriesNaming): number {
    const { samples, from, to } = slice;
    const { keys, isNumbered } = resolveReferences(slice, naming);
    let count = 0;
    let firstMs = Number.POSITIVE_INFINITY;
    let lastMs = Number.NEGATIVE_INFINITY;
    for (let i = from; i < to; i++) {
      if (references[i - from] === OMITTED) continue;
      const timeMs = samples.timesMs[i] as number;
      if (timeMs < firstMs) firstMs = timeMs;
      if (timeMs > lastMs) lastMs = timeMs;
      count++;
    }
    if (count === 0) return 0;
    const start = out.at;
    const hostId = Buffer.from(samples.hostId);
    out.reserve(GROUP_HEADER_BYTES + hostId.length);
    out.bytes.set(hostId, start + GROUP_HEADER_BYTES);
    const keysAt = (out.at = start + GROUP_HEADER_BYTES + hostId.length);
    if (keys.size > 0) writeKeys(out, keys.keys());
    const keyBytes = out.at - keysAt;
    const timeBytes = timeBytesOf(lastMs - firstMs);
    out.reserve(count * (REFERENCE_BYTES_MAX + timeBytes + VALUE_BYTES) + PADDING_BYTES_MAX);
    writeReferences(slice);
    while ((out.at + count * timeBytes) % 8 !== 0) out.u8(0);
    if (timeBytes > 0) writeTimes(slice, firstMs, timeBytes);
    writeValues(slice);
    const { view } = out;
    view.setUint32(start, out.at - start, true);
    view.setUint32(start + 4, count, true);
    view.setFloat64(start + 8, firstMs, true);
    view.setFloat64(start + 16, lastMs, true);
    view.setUint32(start + 24, keyBytes, true);
    view.setUint16(start + 28, hostId.length, true);
    view.setUint8(start + 30, livenessFlagOf(slice) | (isNumbered ? GroupFlag.numbered : 0));
    view.setUint8(start + 31, timeBytes);
    this.#countGroup(firstMs, lastMs);
    return count;
  }

  /** Per sample of the last slice, its series number. Valid only if the table had all series of the slice. */
  get numbers(): ArrayLike<number> {
    return references;
  }

  /** Appends a group of a retained entry, unchanged. */
  copy({ bytes, at, byteLength, firstMs, lastMs }: SampleGroup): void {
    out.reserve(byteLength);
    out.at += bytes.copy(out.bytes, out.at, at, at + byteLength);
    this.#countGroup(firstMs, lastMs);
  }

  finish(options: SampleEntryOptions): Buffer {
    const { asOf, copiedFrom = 0, timeMs, metadata = [] } = options;
    const json = metadata.length === 0 ? '' : JSON.stringify(metadata);
    const metadataBytes = Buffer.byteLength(json);
    const entry = Buffer.allocUnsafeSlow(ENTRY_HEADER_BYTES + BLOCK_HEADER_BYTES + out.at + metadataBytes);
    writeEntryHeader(entry, 'samples', timeMs);
    let at = ENTRY_HEADER_BYTES;
    for (const number of [asOf, copiedFrom, this.#firstMs, this.#lastMs])
      at = entry.writeDoubleLE(number, at);
    at = entry.writeUInt32LE(metadataBytes, entry.writeUInt32LE(this.#groups, at));
    entry.set(out.bytes.subarray(0, out.at), at);
    if (metadataBytes > 0) entry.write(json, at + out.at);
    return entry;
  }

  #countGroup(firstMs: number, lastMs: number): void {
    this.#groups++;
    this.#firstMs = Math.min(this.#firstMs, firstMs);
    this.#lastMs = Math.max(this.#lastMs, lastMs);
  }
}

/** Fills `references`, and returns the keys that the group must list, with their positions. */
function resolveReferences(
  { samples, from, to }: SampleSlice,
  { table, admits }: SeriesNaming,
): { readonly keys: ReadonlyMap<string, number>; readonly isNumbered: boolean } {
  if (references.length < to - from) references = new Int32Array(to - from);
  let keys: Map<string, number> | undefined;
  let previous = -1;
  for (let i = from; i < to; i++) {
    const key = samples.keys[i] as string;
    const number = table?.numberOf(key, previous + 1);
    if (number !== undefined) {
      references[i - from] = previous = number;
      continue;
    }
    keys ??= new Map();
    let position = keys.get(key);
    if (position === undefined && admits(key, i)) keys.set(key, (position = keys.size));
    references[i - from] = position === undefined ? OMITTED : ~position;
  }
  return { keys: keys ?? NO_KEYS, isNumbered: previous >= 0 };
}

function timeBytesOf(spanMs: number): number {
  if (spanMs === 0) return 0;
  if (spanMs <= 0xffff) return 2;
  return spanMs <= 0xffff_ffff ? 4 : 8;
}

function writeReferences({ samples: { stale }, from, to }: SampleSlice): void {
  const { bytes } = out;
  let { at } = out;
  let previous = 0;
  for (let i = from; i < to; i++) {
    const reference = references[i - from] as number;
    if (reference === OMITTED) continue;
    const step = reference - previous;
    previous = reference;
    let coded = (((step << 1) ^ (step >> 31)) << 1) | (stale?.has(i) === true ? 1 : 0);
    for (; coded >= 0x80; coded >>>= 7) bytes[at++] = coded | 0x80;
    bytes[at++] = coded;
  }
  out.at = at;
}

function writeTimes({ samples: { timesMs }, from, to }: SampleSlice, firstMs: number, width: number): void {
  const { view } = out;
  let { at } = out;
  for (let i = from; i < to; i++) {
    if (references[i - from] === OMITTED) continue;
    const timeMs = timesMs[i] as number;
    if (width === 2) view.setUint16(at, timeMs - firstMs, true);
    else if (width === 4) view.setUint32(at, timeMs - firstMs, true);
    else view.setFloat64(at, timeMs, true);
    at += width;
  }
  out.at = at;
}

function writeValues({ samples: { values }, from, to }: SampleSlice): void {
  const { view } = out;
  let { at } = out;
  for (let i = from; i < to; i++) {
    if (references[i - from] === OMITTED) continue;
    view.setFloat64(at, values[i] as number, true);
    at += VALUE_BYTES;
  }
  out.at = at;
}

function livenessFlagOf({ samples, from, to, isDerived }: SampleSlice): number {
  if (isDerived) return GroupFlag.derived;
  for (let i = from; i < to; i++) {
    const key = samples.keys[i] as string;
    if (!samples.isStaleAt(i) && showsRunning(key, samples.values[i] as number)) return 0;
  }
  return GroupFlag.down;
}
