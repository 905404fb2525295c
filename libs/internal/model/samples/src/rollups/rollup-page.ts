/**
 * A rollup page stores one day of rollups of up to 256 series of one host
 * (docs/internals/formats/rollup-page.md). Each series can be copied and decoded on its own.
 *
 * Tested by rollup-page.spec.ts.
 */
import { crc32 } from 'node:zlib';
import { Fault } from '@ringwatch/kernel';
import { ByteReader, ByteWriter, SCHEMA_HASH_BYTES, schemaHash, type Schema } from '@ringwatch/metrics';
import { checksumOf, corruptPage, PAGE_SERIES_MAX, viewOf, type EncodedPage } from '../pages/page.ts';
import {
  DAY_HOURS,
  haveSameClock,
  readClock,
  readValues,
  writeClock,
  writeValues,
} from './rollup-columns.ts';
import { DAY_MS, HOUR_MS, MANY_FALLS, ROLLUP_RETENTION_MS, type Rollup } from './rollup.ts';

/** The high bit tells a rollup page from a day of the rollups of reports. */
export const ROLLUP_PAGE_VERSION = 0x81;
const DAY_AT = 1 + SCHEMA_HASH_BYTES;
const STAMPS_AT = DAY_AT + 4;
const HEADER_BYTES = STAMPS_AT + 4 * DAY_HOURS;
const CHECKSUM_BYTES = 4;
const VARINT_BYTES = 8;
/** The rollups on the hour, and the others. */
const RUNS = 2;
const HAS_MANY_FALLS = 1;
const NO_BYTES = new Uint8Array(0);
const LIFETIME_SECONDS = ROLLUP_RETENTION_MS / 1_000;

let writer: ByteWriter | undefined;

/** Encodes one page, series by series, so that its caller can pause. */
export class RollupPageWriter {
  readonly #keys: string[] = [];
  readonly #series: Uint8Array[] = [];
  /** The number of each clock, from 1, by its bytes. */
  readonly #clocks = new Map<string, number>();
  /** The most recent clock of each kind of run. */
  readonly #recent: { readonly run: readonly Rollup[]; readonly clock: number }[] = [];
  #firstMs = Infinity;
  #lastMs = 0;

  constructor(private readonly dayMs: number) {}

  /** @param rollups at least one, ascending, with one stay per hour. Keys must ascend. */
  add(key: string, rollups: readonly Rollup[]): void {
    const runs = [
      rollups.filter(({ firstMs }) => firstMs % HOUR_MS === 0),
      rollups.filter(({ firstMs }) => firstMs % HOUR_MS !== 0),
    ];
    const clocks = runs.map((run, kind) => (run.length === 0 ? 0 : this.#clockOf(run, kind)));
    const to = emptyWriter();
    to.u8(rollups.some(({ falls }) => falls >= MANY_FALLS) ? HAS_MANY_FALLS : 0);
    for (const clock of clocks) to.varint(clock);
    for (const run of runs) if (run.length > 0) writeValues(to, run);
    this.#keys.push(key);
    this.#series.push(to.bytes.slice(0, to.at));
    this.#firstMs = Math.min(this.#firstMs, (rollups[0] as Rollup).firstMs);
    this.#lastMs = Math.max(this.#lastMs, (rollups.at(-1) as Rollup).lastMs);
  }

  /** @param stamps see {@link RollupPage.stamps}. */
  finish(stamps: readonly number[]): EncodedPage {
    const schema = { hash: schemaHash(this.#keys), keys: this.#keys };
    const header = Buffer.alloc(HEADER_BYTES);
    header[0] = ROLLUP_PAGE_VERSION;
    header.write(schema.hash, 1, 'hex');
    header.writeUInt32LE(this.dayMs / DAY_MS, DAY_AT);
    for (const [hour, stamp] of stamps.entries()) header.writeUInt32LE(stamp, STAMPS_AT + 4 * hour);
    const clocks = Array.from(this.#clocks.keys(), (text) => Buffer.from(text, 'latin1'));
    const bytes = assemble(header, clocks, this.#series);
    return { schema, bytes, firstMs: this.#firstMs, lastMs: this.#lastMs, lifetimeSeconds: LIFETIME_SECONDS };
  }

  #clockOf(run: readonly Rollup[], kind: number): number {
    const recent = this.#recent[kind];
    if (recent !== undefined && haveSameClock(recent.run, run)) return recent.clock;
    const to = emptyWriter();
    writeClock(to, run, this.dayMs);
    const text = Buffer.from(to.bytes.buffer, 0, to.at).toString('latin1');
    const clock = this.#clocks.get(text) ?? this.#clocks.size + 1;
    this.#clocks.set(text, clock);
    this.#recent[kind] = { run, clock };
    return clock;
  }
}

/** A verified page. The constructor and all methods throw the fault `data_loss` if it is corrupt. */
export class RollupPage {
  readonly dayMs: number;
  readonly #view: DataView;
  /** The start and the end of each clock and series. */
  readonly #clockBounds: readonly number[];
  readonly #seriesBounds: readonly number[];
  readonly #clocks: (readonly Rollup[] | undefined)[] = [];

  /** @throws {Fault} `unimplemented` for an intact page of an unknown version. */
  constructor(private readonly bytes: Uint8Array) {
    const content = bytes.subarray(0, -CHECKSUM_BYTES);
    if (content.length < HEADER_BYTES || crc32(content) !== checksumOf(bytes))
      throw corruptPage('checksum mismatch');
    if (bytes[0] !== ROLLUP_PAGE_VERSION)
      throw new Fault(
        'unimplemented',
        `unsupported rollup page version ${bytes[0]} (expected ${ROLLUP_PAGE_VERSION})`,
      );
    // The decoder of a column loads whole words, so the view includes the checksum.
    this.#view = viewOf(bytes);
    this.dayMs = this.#view.getUint32(DAY_AT, true) * DAY_MS;
    const from = new ByteReader(this.#view, HEADER_BYTES);
    this.#clockBounds = decoding(() => readBounds(from, RUNS * PAGE_SERIES_MAX));
    this.#seriesBounds = decoding(() => readBounds(from, PAGE_SERIES_MAX));
    if (from.at !== content.length) throw corruptPage('its length differs from that of its series');
  }

  /** The number of series. */
  get size(): number {
    return this.#seriesBounds.length / 2;
  }

  /** For each hour, the stamp of the stored samples from which the host's rollups were built, or 0. */
  get stamps(): number[] {
    return Array.from({ length: DAY_HOURS }, (_, hour) => this.#view.getUint32(STAMPS_AT + 4 * hour, true));
  }

  /** Whether a series fell twice in some hour. Its `loss` is then a rounded sum. */
  hasManyFalls(column: number): boolean {
    return this.bytes[this.#seriesBounds[2 * column] as number] === HAS_MANY_FALLS;
  }

  /** Decodes one series, in time order. */
  rollupsOf(column: number): Rollup[] {
    return decoding(() => {
      const { from, clocks } = this.#openSeries(column);
      const [first = [], second] = clocks.map((clock) => readValues(from, this.#clock(clock)));
      if (from.at !== this.#seriesBounds[2 * column + 1] || first.length === 0)
        throw new RangeError('a series has a wrong length');
      return second === undefined ? first : first.concat(second).sort((a, b) => a.firstMs - b.firstMs);
    });
  }

  /** Returns a page with only these series, without decoding them. Its schema hash is meaningless. */
  project(columns: readonly number[]): Uint8Array {
    const sliceOf = (bounds: readonly number[], index: number): Uint8Array =>
      this.bytes.subarray(bounds[2 * index], bounds[2 * index + 1]);
    const used = new Set(decoding(() => columns.flatMap((column) => this.#openSeries(column).clocks)));
    const clocks = Array.from({ length: this.#clockBounds.length / 2 }, (_, clock) =>
      used.has(clock) ? sliceOf(this.#clockBounds, clock) : NO_BYTES,
    );
    const series = columns.map((column) => sliceOf(this.#seriesBounds, column));
    return assemble(this.bytes.subarray(0, HEADER_BYTES), clocks, series);
  }

  /** Returns the fields of the page's directory entry. @param schemaOf returns a schema, or throws. */
  describe(schemaOf: (hash: string) => Schema): EncodedPage {
    const { bytes, size } = this;
    const hash = Buffer.from(bytes.subarray(1, DAY_AT)).toString('hex');
    const schema = schemaOf(hash);
    if (schema.hash !== hash || schema.keys.length !== size || size === 0)
      throw corruptPage('it was written with a different schema');
    let firstMs = Infinity;
    let lastMs = 0;
    for (let clock = 0; clock < this.#clockBounds.length / 2; clock++) {
      const run = decoding(() => this.#clock(clock));
      firstMs = Math.min(firstMs, (run[0] as Rollup).firstMs);
      lastMs = Math.max(lastMs, (run.at(-1) as Rollup).lastMs);
    }
    return { schema, bytes, firstMs, lastMs, lifetimeSeconds: LIFETIME_SECONDS };
  }

  #openSeries(column: number): { from: ByteReader; clocks: number[] } {
    const from = this.#readerAt(this.#seriesBounds[2 * column]);
    from.u8();
    const clocks = [from.varint() - 1, from.varint() - 1];
    return { from, clocks: clocks.filter((clock) => clock >= 0) };
  }

  #clock(index: number): readonly Rollup[] {
    this.#clocks[index] ??= readClock(this.#readerAt(this.#clockBounds[2 * index]), this.dayMs);
    return this.#clocks[index];
  }

  #readerAt(at: number | undefined): ByteReader {
    if (at === undefined) throw new RangeError('a clock or series is missing');
    return new ByteReader(this.#view, at);
  }
}

function emptyWriter(): ByteWriter {
  writer ??= new ByteWriter();
  writer.at = 0;
  return writer;
}

function assemble(
  header: Uint8Array,
  clocks: readonly Uint8Array[],
  series: readonly Uint8Array[],
): Uint8Array {
  const to = emptyWriter();
  to.bytes.set(header);
  to.at = header.length;
  for (const list of [clocks, series]) {
    to.reserve(VARINT_BYTES + CHECKSUM_BYTES);
    to.varint(list.length);
    for (const item of list) {
      to.reserve(VARINT_BYTES + item.length + CHECKSUM_BYTES);
      to.varint(item.length);
      to.bytes.set(item, to.at);
      to.at += item.length;
    }
  }
  to.view.setUint32(to.at, crc32(to.bytes.subarray(0, to.at)), true);
  return to.bytes.slice(0, to.at + CHECKSUM_BYTES);
}

function readBounds(from: ByteReader, countMax: number): number[] {
  const count = from.varint();
  if (count > countMax) throw new RangeError(`a list has ${count} items (limit ${countMax})`);
  const bounds: number[] = [];
  for (let i = 0; i < count; i++) {
    const length = from.varint();
    bounds.push(from.at, from.at + length);
    from.at += length;
  }
  return bounds;
}

function decoding<T>(decode: () => T): T {
  try {
    return decode();
  } catch (error) {
    throw error instanceof RangeError ? corruptPage(error.message) : error;
  }
}
