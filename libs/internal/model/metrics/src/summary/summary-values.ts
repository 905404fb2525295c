/**
 * Encodes the stored values that hold summaries (docs/internals/formats/summary.md). A window value covers
 * the hosts of a partition and consists of a directory and one body per table. A day value holds the hourly
 * rollups of one host.
 *
 * Corruption is detected by the value's checksum and by the checksum of each series.
 *
 * Tested by summary-values.spec.ts.
 */
import { crc32 } from 'node:zlib';
import { Fault } from '@ringwatch/kernel';
import { ByteReader } from '../chunk/byte-reader.ts';
import { ByteWriter } from '../chunk/byte-writer.ts';
import type { Schema } from '../schema.ts';
import { corrupt, encodeTable, TableHead } from './summary-table.ts';
import type { Summary } from './summary.ts';

const VERSION = 1;
const CHECKSUM_BYTES = 4;
const HEAD_BYTES = 5;
const HOURS = 24;
/** Initial buffer size for a host id. Few ids are longer. */
const NAME_BYTES = 256;
/** Limits per table: the number of hosts, and the body size if no number compresses. */
const TABLE_ROWS_MAX = 512;
const TABLE_BYTES_MAX = 1024 * 1024;
const NUMBER_BYTES_MAX = 9;

const to = new ByteWriter();

/** The summary of one host's reports in a window. */
export interface HostSummary {
  readonly hostId: string;
  readonly summary: Summary;
}

/** The stored form of a window. */
export interface WindowValues {
  readonly directory: Buffer;
  /** One body per table, in directory order. */
  readonly bodies: readonly Buffer[];
}

/** A table of hosts that share a schema. */
export interface HostTable {
  readonly hostIds: readonly string[];
  readonly head: TableHead;
}

interface ListedTable extends HostTable {
  /** The encoded {@link hostIds}, used to recognize the same list in another directory. */
  readonly storedNames: Uint8Array;
}

/** The directory of a window: its tables and their hosts. */
export interface Directory {
  /** See {@link encodeWindow}. */
  readonly index: number;
  readonly tables: readonly ListedTable[];
}

/** Encodes the header of a directory, which is also an hour's marker: the version and the source log's id. */
export function summaryHead(log: number): Buffer {
  const head = Buffer.alloc(HEAD_BYTES);
  head.writeUInt8(VERSION, 0);
  head.writeUInt32LE(log, 1);
  return head;
}

/**
 * @param head see {@link summaryHead}.
 * @param index the log index up to which the summaries are known to include all reports.
 */
export function encodeWindow(hosts: readonly HostSummary[], head: Uint8Array, index: number): WindowValues {
  const tables = tablesOf(hosts);
  to.at = 0;
  writeBytes(head);
  to.varint(index);
  to.varint(tables.length);
  const bodies = tables.map((table) => {
    const { head: tableHead, body } = encodeTable(table.map(({ summary }) => summary));
    writeBytes(tableHead);
    writeNames(table.map(({ hostId }) => hostId));
    return body;
  });
  return { directory: withChecksum(), bodies };
}

/** Groups hosts into size-limited tables of one schema each, sorted by id for prefix compression. */
function tablesOf(hosts: readonly HostSummary[]): HostSummary[][] {
  const tables: HostSummary[][] = [];
  const open = new Map<string, HostSummary[]>();
  for (const host of [...hosts].sort((a, b) => (a.hostId < b.hostId ? -1 : 1))) {
    const { schema, stats } = host.summary;
    let table = open.get(schema.hash);
    const rowsMax = Math.min(TABLE_ROWS_MAX, TABLE_BYTES_MAX / (stats.length * NUMBER_BYTES_MAX));
    if (table === undefined || table.length >= rowsMax) {
      table = [];
      open.set(schema.hash, table);
      tables.push(table);
    }
    table.push(host);
  }
  return tables;
}

/** Writes sorted names with prefix compression: the length shared with the previous name, then the suffix. */
function writeNames(names: readonly string[]): void {
  let before: Uint8Array = new Uint8Array();
  for (const name of names) {
    const bytes = Buffer.from(name);
    let common = 0;
    while (common < before.length && before[common] === bytes[common]) common++;
    to.reserve(8);
    to.varint(common);
    to.varint(bytes.length - common);
    writeBytes(bytes.subarray(common));
    before = bytes;
  }
}

function writeBytes(bytes: Uint8Array): void {
  to.reserve(bytes.length);
  to.bytes.set(bytes, to.at);
  to.at += bytes.length;
}

/** Appends a checksum and returns a copy of the written bytes. */
function withChecksum(): Buffer {
  to.reserve(CHECKSUM_BYTES);
  to.view.setUint32(to.at, crc32(to.bytes.subarray(0, to.at)), true);
  return Buffer.from(to.bytes.subarray(0, to.at + CHECKSUM_BYTES));
}

/** Verifies checksum and version, and returns a reader after the version. @throws {Fault} if invalid. */
function verifiedReader(bytes: Uint8Array): ByteReader {
  const end = bytes.length - CHECKSUM_BYTES;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  if (end < 1 || crc32(bytes.subarray(0, end)) !== view.getUint32(end, true))
    throw corrupt('checksum mismatch');
  if (bytes[0] !== VERSION)
    throw new Fault('unimplemented', `unsupported summary version ${bytes[0]} (expected ${VERSION})`);
  return new ByteReader(view, 1);
}

/**
 * @param like the directory of another window. Host lists that are equal are reused instead of decoded.
 * @throws {Fault} `data_loss` for corrupt bytes, `unimplemented` for an unknown version.
 */
export function decodeDirectory(bytes: Uint8Array, like?: Directory): Directory {
  const from = verifiedReader(bytes);
  from.at = HEAD_BYTES;
  return checked(() => {
    const index = from.varint();
    const tables: ListedTable[] = [];
    for (let left = from.varint(); left > 0; left--) {
      const head = new TableHead(bytes, from.at);
      const known = like?.tables[tables.length];
      const isSame = known?.head.rows === head.rows && hasAt(bytes, head.end, known.storedNames);
      from.at = head.end + (isSame ? known.storedNames.length : 0);
      const hostIds = isSame ? known.hostIds : readNames(from, bytes, head.rows);
      tables.push({ hostIds, head, storedNames: bytes.subarray(head.end, from.at) });
    }
    return { index, tables };
  });
}

function hasAt(bytes: Uint8Array, at: number, part: Uint8Array): boolean {
  return Buffer.compare(bytes.subarray(at, at + part.length), part) === 0;
}

function readNames(from: ByteReader, bytes: Uint8Array, count: number): string[] {
  const names: string[] = [];
  let name = Buffer.allocUnsafe(NAME_BYTES);
  let length = 0;
  for (let i = 0; i < count; i++) {
    const common = from.varint();
    const rest = from.varint();
    if (common > length || from.at + rest > bytes.length)
      throw new RangeError('a host id overruns the directory');
    length = common + rest;
    if (length > name.length) name = Buffer.concat([name, Buffer.allocUnsafe(length)]);
    for (let at = common; at < length; at++) name[at] = bytes[from.at++] as number;
    names.push(name.toString('utf8', 0, length));
  }
  return names;
}

/** A host's hourly rollups for one UTC day, keyed by hour (0 to 23). Hours without reports are omitted. */
export type Hours = ReadonlyMap<number, Summary>;

export function encodeDay(hours: Hours): Buffer {
  const bySchema = new Map<string, number[]>();
  for (const [hour, { schema }] of [...hours].sort(([a], [b]) => a - b)) {
    const alike = bySchema.get(schema.hash) ?? [];
    bySchema.set(schema.hash, alike);
    alike.push(hour);
  }
  to.at = 0;
  to.u8(VERSION);
  to.varint(bySchema.size);
  for (const alike of bySchema.values()) {
    const { head, body } = encodeTable(alike.map((hour) => hours.get(hour) as Summary));
    to.reserve(HOURS);
    to.varint(alike.reduce((set, hour) => set + 2 ** hour, 0));
    writeBytes(head);
    writeBytes(body);
  }
  return withChecksum();
}

/** A table of hours that share a schema. */
export interface HourTable {
  readonly hours: readonly number[];
  readonly head: TableHead;
  readonly body: Uint8Array;
}

/** @throws {Fault} as {@link decodeDirectory}. */
export function decodeDay(bytes: Uint8Array): readonly HourTable[] {
  const from = verifiedReader(bytes);
  return checked(() => {
    const tables: HourTable[] = [];
    for (let left = from.varint(); left > 0; left--) {
      const set = from.varint();
      const hours = Array.from({ length: HOURS }, (_, hour) => hour).filter((hour) => (set >>> hour) & 1);
      const head = new TableHead(bytes, from.at);
      from.at = head.end + head.bodyBytes;
      if (hours.length !== head.rows || from.at > bytes.length) throw new RangeError('it is truncated');
      tables.push({ hours, head, body: bytes.subarray(head.end, from.at) });
    }
    return tables;
  });
}

/** Decodes all hours of a day. @param schemaOf looks up a schema by its hash. */
export function hoursOf(tables: readonly HourTable[], schemaOf: (hash: string) => Schema): Hours {
  const hours = new Map<number, Summary>();
  for (const { hours: some, head, body } of tables) {
    const summaries = head.readAll(body, schemaOf(head.schemaHash));
    for (const [i, hour] of some.entries()) hours.set(hour, summaries[i] as Summary);
  }
  return hours;
}

function checked<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (error instanceof RangeError) throw corrupt(error.message);
    throw error;
  }
}
