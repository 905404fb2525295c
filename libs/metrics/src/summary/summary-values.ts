/**
 * The values that hold summaries: what the hosts of a partition did in a window, as a directory and a body
 * for each table; and what a host did in the hours of a day. Drawn in docs/internals/formats/summary.md.
 *
 * Bytes that were changed are refused by their checksum, and by those of the series.
 *
 * Tested by summary-values.spec.ts.
 */
import { crc32 } from 'node:zlib';
import { Fault } from '@ringwatch/kernel';
import { ByteReader } from '../chunk/byte-reader.ts';
import { ByteWriter } from '../chunk/byte-writer.ts';
import type { Schema } from '../schema.ts';
import { damaged, encodeTable, TableHead } from './summary-table.ts';
import type { Summary } from './summary.ts';

const VERSION = 1;
const CHECKSUM_BYTES = 4;
const HEAD_BYTES = 5;
const HOURS = 24;
/** Few names are longer. */
const NAME_BYTES = 256;
/** Hosts in a table, and bytes of its body if no number can be packed. */
const TABLE_ROWS_MAX = 512;
const TABLE_BYTES_MAX = 1024 * 1024;
const NUMBER_BYTES_MAX = 9;

const to = new ByteWriter();

/** A host's reports of a window, summarised. */
export interface HostSummary {
  readonly hostId: string;
  readonly summary: Summary;
}

/** A window as it is stored. */
export interface WindowValues {
  readonly directory: Buffer;
  /** Of each table of the directory, in its order. */
  readonly bodies: readonly Buffer[];
}

/** Hosts of one schema. */
export interface HostTable {
  readonly hostIds: readonly string[];
  readonly head: TableHead;
}

interface ListedTable extends HostTable {
  /** Its {@link hostIds} as they are stored: to know them again in another directory. */
  readonly storedNames: Uint8Array;
}

/** What a window has. */
export interface Directory {
  /** See {@link encodeWindow}. */
  readonly index: number;
  readonly tables: readonly ListedTable[];
}

/** What a directory begins with, and the mark of an hour is: the version, and by which log it was made. */
export function summaryHead(log: number): Buffer {
  const head = Buffer.alloc(HEAD_BYTES);
  head.writeUInt8(VERSION, 0);
  head.writeUInt32LE(log, 1);
  return head;
}

/**
 * @param head see {@link summaryHead}.
 * @param index how far the log was known to be in them.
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
  return { directory: sealed(), bodies };
}

/** Of one schema and a limited size each; hosts in the order of their names, which are alike then. */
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

/** Each name as what it has in common with the one before, and the rest. */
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

/** What was written, with its checksum. */
function sealed(): Buffer {
  to.reserve(CHECKSUM_BYTES);
  to.view.setUint32(to.at, crc32(to.bytes.subarray(0, to.at)), true);
  return Buffer.from(to.bytes.subarray(0, to.at + CHECKSUM_BYTES));
}

/** Reads on behind the version. @throws {Fault} as {@link decodeDirectory}. */
function unsealed(bytes: Uint8Array): ByteReader {
  const end = bytes.length - CHECKSUM_BYTES;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  if (end < 1 || crc32(bytes.subarray(0, end)) !== view.getUint32(end, true))
    throw damaged('its checksum is another one');
  if (bytes[0] !== VERSION)
    throw new Fault('unimplemented', `a summary of version ${bytes[0]}: version ${VERSION} is read`);
  return new ByteReader(view, 1);
}

/**
 * @param like that of another window: where it has the same hosts, their names are not read again.
 * @throws {Fault} `data_loss` for bytes that were changed, `unimplemented` for another version.
 */
export function decodeDirectory(bytes: Uint8Array, like?: Directory): Directory {
  const from = unsealed(bytes);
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
    if (common > length || from.at + rest > bytes.length) throw new RangeError('a name is too long');
    length = common + rest;
    if (length > name.length) name = Buffer.concat([name, Buffer.allocUnsafe(length)]);
    for (let at = common; at < length; at++) name[at] = bytes[from.at++] as number;
    names.push(name.toString('utf8', 0, length));
  }
  return names;
}

/** The hours of a UTC day that a host reported in, by their number. */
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
  return sealed();
}

/** Hours of one schema. */
export interface HourTable {
  readonly hours: readonly number[];
  readonly head: TableHead;
  readonly body: Uint8Array;
}

/** @throws {Fault} as {@link decodeDirectory}. */
export function decodeDay(bytes: Uint8Array): readonly HourTable[] {
  const from = unsealed(bytes);
  return checked(() => {
    const tables: HourTable[] = [];
    for (let left = from.varint(); left > 0; left--) {
      const set = from.varint();
      const hours = Array.from({ length: HOURS }, (_, hour) => hour).filter((hour) => (set >>> hour) & 1);
      const head = new TableHead(bytes, from.at);
      from.at = head.end + head.bodyBytes;
      if (hours.length !== head.rows || from.at > bytes.length) throw new RangeError('it was cut off');
      tables.push({ hours, head, body: bytes.subarray(head.end, from.at) });
    }
    return tables;
  });
}

/** All of a day. @param schemaOf the schema of a hash. */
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
    if (error instanceof RangeError) throw damaged(error.message);
    throw error;
  }
}
