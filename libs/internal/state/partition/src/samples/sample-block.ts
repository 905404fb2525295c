/**
 * Reads the body of a `samples` entry in place (docs/internals/formats/samples-entry.md).
 *
 *     block   f64 asOf | f64 copiedFrom | f64 firstMs | f64 lastMs | u32 groups | u32 bytes of the metadata
 *             | groups | metadata as JSON
 *     group   u32 bytes | u32 samples | f64 firstMs | f64 lastMs | u32 bytes of the keys
 *             | u16 bytes of the host id | u8 flags | u8 bytes of a time
 *             | host id | keys | references | padding | times | values
 *
 * A block keeps no object per group or sample, because the entry cache holds it for minutes.
 */
import type { MetricMetadata } from '@ringwatch/samples';

export const BLOCK_HEADER_BYTES = 40;
export const GROUP_HEADER_BYTES = 32;
export const VALUE_BYTES = 8;

export const GroupFlag = {
  /** The samples are results of rules, and say nothing about their host. */
  derived: 1,
  /** The samples only state that a scrape of the host failed, or that series have ended. */
  down: 2,
  /** At least one sample refers to its series by number. */
  numbered: 4,
} as const;

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

export class SampleBlock {
  /** The leader's applied index when it encoded the block. Series numbers refer to that state. */
  readonly asOf: number;
  /** For copies of earlier groups, the index of the oldest original entry. 0 for new samples. */
  readonly copiedFrom: number;
  /** The oldest and newest timestamps, in Unix milliseconds. */
  readonly firstMs: number;
  readonly lastMs: number;
  /** The number of groups. */
  readonly count: number;
  readonly #view: DataView;
  readonly #metadataAt: number;

  /** @throws {RangeError} if the groups and the metadata do not fill `bytes` exactly. */
  constructor(readonly bytes: Buffer) {
    const view = (this.#view = viewOf(bytes));
    this.asOf = view.getFloat64(0, true);
    this.copiedFrom = view.getFloat64(8, true);
    this.firstMs = view.getFloat64(16, true);
    this.lastMs = view.getFloat64(24, true);
    this.count = view.getUint32(32, true);
    let at = BLOCK_HEADER_BYTES;
    for (let i = 0; i < this.count; i++) at += checkedGroupBytes(view, at);
    this.#metadataAt = at;
    if (at + view.getUint32(36, true) !== bytes.length) throw new RangeError('the block has a wrong length');
  }

  /** Returns the group at byte offset `at`. */
  groupAt(at: number): SampleGroup {
    return new SampleGroup(this.bytes, this.#view, at);
  }

  groups(): SampleGroup[] {
    const groups: SampleGroup[] = [];
    for (let at = BLOCK_HEADER_BYTES; at < this.#metadataAt; at += this.#view.getUint32(at, true))
      groups.push(this.groupAt(at));
    return groups;
  }

  metadata(): readonly MetricMetadata[] {
    if (this.#metadataAt === this.bytes.length) return [];
    return JSON.parse(this.bytes.toString('utf8', this.#metadataAt)) as MetricMetadata[];
  }
}

function checkedGroupBytes(view: DataView, at: number): number {
  const [bytes, count] = [view.getUint32(at, true), view.getUint32(at + 4, true)];
  const timeBytes = view.getUint8(at + 31);
  const textBytes = view.getUint32(at + 24, true) + view.getUint16(at + 28, true);
  const least = GROUP_HEADER_BYTES + textBytes + count * (1 + timeBytes + VALUE_BYTES);
  const isTimeValid = timeBytes === 0 || timeBytes === 2 || timeBytes === 4 || timeBytes === 8;
  if (bytes < least || bytes % 8 !== 0 || !isTimeValid) throw new RangeError(`the group at ${at} is invalid`);
  return bytes;
}

/** Samples of one host, in arrival order. */
export class SampleGroup {
  /** The size of the group, a multiple of 8. */
  readonly byteLength: number;
  /** The number of samples. */
  readonly count: number;
  readonly firstMs: number;
  readonly lastMs: number;
  readonly #timeBytes: number;
  readonly #timesAt: number;
  readonly #valuesAt: number;

  /** @param at the group's offset in `bytes`, which `view` covers. */
  constructor(
    readonly bytes: Buffer,
    readonly view: DataView,
    readonly at: number,
  ) {
    this.byteLength = view.getUint32(at, true);
    this.count = view.getUint32(at + 4, true);
    this.firstMs = view.getFloat64(at + 8, true);
    this.lastMs = view.getFloat64(at + 16, true);
    this.#timeBytes = view.getUint8(at + 31);
    this.#valuesAt = at + this.byteLength - this.count * VALUE_BYTES;
    this.#timesAt = this.#valuesAt - this.count * this.#timeBytes;
  }

  get hostId(): string {
    return this.bytes.toString('utf8', this.at + GROUP_HEADER_BYTES, this.#keysAt);
  }

  /** The key list of the series that the group refers to by key. */
  get keyList(): Buffer | undefined {
    const [start, end] = [this.#keysAt, this.#referencesAt];
    return start === end ? undefined : this.bytes.subarray(start, end);
  }

  get #keysAt(): number {
    return this.at + GROUP_HEADER_BYTES + this.view.getUint16(this.at + 28, true);
  }

  get #referencesAt(): number {
    return this.#keysAt + this.view.getUint32(this.at + 24, true);
  }

  has(flag: (typeof GroupFlag)[keyof typeof GroupFlag]): boolean {
    return (this.view.getUint8(this.at + 30) & flag) !== 0;
  }

  /**
   * Writes one code per sample to `codes`, from position `start`: twice its series number, plus 1 for a
   * staleness marker. `keyNumbers` holds the numbers of the series in {@link keyList}. Hot path.
   */
  readCodes(keyNumbers: readonly number[], codes: Int32Array, start: number): void {
    const { bytes } = this;
    let at = this.#referencesAt;
    let reference = 0;
    for (let i = start, end = start + this.count; i < end; i++) {
      let byte = bytes[at++] as number;
      let coded = byte & 0x7f;
      for (let shift = 7; byte >= 0x80; shift += 7) {
        byte = bytes[at++] as number;
        coded |= (byte & 0x7f) << shift;
      }
      reference += (coded >>> 2) ^ -((coded >>> 1) & 1);
      codes[i] = ((reference < 0 ? (keyNumbers[~reference] as number) : reference) << 1) | (coded & 1);
    }
  }

  /** Returns the timestamp of the sample at `position`, in Unix milliseconds. */
  timeAt(position: number): number {
    const timeBytes = this.#timeBytes;
    if (timeBytes === 0) return this.firstMs;
    const at = this.#timesAt + position * timeBytes;
    if (timeBytes === 8) return this.view.getFloat64(at, true);
    return this.firstMs + (timeBytes === 2 ? this.view.getUint16(at, true) : this.view.getUint32(at, true));
  }

  valueAt(position: number): number {
    return this.view.getFloat64(this.#valuesAt + position * VALUE_BYTES, true);
  }

  /** Returns a copy that does not keep the whole entry in memory. */
  detached(): SampleGroup {
    const bytes = Buffer.from(this.bytes.subarray(this.at, this.at + this.byteLength));
    return new SampleGroup(bytes, viewOf(bytes), 0);
  }
}
