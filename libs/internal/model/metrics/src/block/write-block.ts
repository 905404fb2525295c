/**
 * Encodes blocks. The encoding is canonical, so equal reports have equal bytes wherever they are written:
 * labels are sorted, padding is zero, and absent values use one NaN bit pattern.
 */
import type { Labels } from '../labels.ts';
import type { Report } from '../report.ts';
import { SCHEMA_HASH_BYTES, type Schema } from '../schema.ts';
import {
  BLOCK_HEADER_BYTES,
  BLOCK_VERSION,
  FLAG_LABELS,
  FLAG_LATE,
  LABEL_HEADER_BYTES,
  padded,
  RECORD_HEADER_BYTES,
  SCHEMA_HEADER_BYTES,
} from './block.ts';

/** Returns true if the receiver of a block already has the keys of the schema with this hex hash. */
export type KnowsSchema = (hash: string) => boolean;

/** The high 32 bits of the quiet NaN that marks an absent value. The low 32 bits are zero. */
export const ABSENT_HIGH = 0x7ff80000;

/**
 * Encodes `reports` as a block. They may use at most 65,535 schemas.
 * @param knows omits the keys of schemas that the receiver already has.
 */
export function encodeBlock(reports: readonly Report[], knows?: KnowsSchema): Buffer {
  const indexes = new Map<string, number>();
  const schemas: Schema[] = [];
  let recordsBytes = 0;
  const labels = reports.map((report) => {
    if (!indexes.has(report.schema.hash)) indexes.set(report.schema.hash, schemas.push(report.schema) - 1);
    const written = writeLabels(report.labels);
    const text = padded(Buffer.byteLength(report.hostId) + written.length);
    recordsBytes += RECORD_HEADER_BYTES + text + report.values.length;
    return written;
  });
  const table = writeTable(schemas, knows);
  const block = Buffer.alloc(BLOCK_HEADER_BYTES + table.length + recordsBytes);
  writeHeader(block, { schemas: schemas.length, records: reports.length, tableBytes: table.length });
  let at = BLOCK_HEADER_BYTES + table.copy(block, BLOCK_HEADER_BYTES);
  reports.forEach((report, i) => {
    at = writeRecord(block, at, report, indexes.get(report.schema.hash) as number, labels[i] as Buffer);
  });
  return block;
}

/** Writes the block header. `block` must have the exact size of the block. */
export function writeHeader(
  block: Buffer,
  counts: { readonly schemas: number; readonly records: number; readonly tableBytes: number },
): void {
  block.writeUInt16LE(BLOCK_VERSION, 0);
  block.writeUInt16LE(counts.schemas, 2);
  block.writeUInt32LE(counts.records, 4);
  block.writeUInt32LE(counts.tableBytes, 8);
  block.writeUInt32LE(block.length - BLOCK_HEADER_BYTES - counts.tableBytes, 12);
}

/** Encodes the schema table of a block. */
export function writeTable(schemas: readonly Schema[], knows: KnowsSchema = () => false): Buffer {
  const keys = schemas.map((schema) => (knows(schema.hash) ? '' : schema.keys.join('\n')));
  const bytes = keys.reduce((sum, text) => sum + SCHEMA_HEADER_BYTES + padded(Buffer.byteLength(text)), 0);
  const table = Buffer.alloc(bytes);
  let at = 0;
  schemas.forEach((schema, i) => {
    table.write(schema.hash, at, SCHEMA_HASH_BYTES, 'hex');
    table.writeUInt32LE(schema.keys.length, at + SCHEMA_HASH_BYTES);
    const keyBytes = table.write(keys[i] as string, at + SCHEMA_HEADER_BYTES);
    table.writeUInt32LE(keyBytes, at + SCHEMA_HASH_BYTES + 4);
    at += SCHEMA_HEADER_BYTES + padded(keyBytes);
  });
  return table;
}

/** Encodes labels sorted by name. Each is: u16 name length, u16 value length, name, value. */
function writeLabels(labels: Labels | undefined): Buffer {
  if (labels === undefined) return EMPTY;
  const parts = Object.keys(labels)
    .sort()
    .flatMap((name) => {
      const lengths = Buffer.alloc(LABEL_HEADER_BYTES);
      const [nameBytes, valueBytes] = [Buffer.from(name), Buffer.from(labels[name] as string)];
      lengths.writeUInt16LE(nameBytes.length, 0);
      lengths.writeUInt16LE(valueBytes.length, 2);
      return [lengths, nameBytes, valueBytes];
    });
  return Buffer.concat(parts);
}

const EMPTY = Buffer.alloc(0);

/** Writes one record into a zero-filled buffer and returns the offset after it. */
function writeRecord(block: Buffer, at: number, report: Report, schema: number, labels: Buffer): number {
  const hostBytes = block.write(report.hostId, at + RECORD_HEADER_BYTES);
  labels.copy(block, at + RECORD_HEADER_BYTES + hostBytes);
  const valuesAt = at + RECORD_HEADER_BYTES + padded(hostBytes + labels.length);
  const end = valuesAt + report.values.copy(block, valuesAt);
  canonicalizeNaNs(block, valuesAt, end);
  block.writeUInt32LE(end - at, at);
  block.writeUInt16LE(schema, at + 4);
  block.writeUInt16LE(hostBytes, at + 6);
  block.writeUInt16LE(labels.length, at + 8);
  const labelled = report.labels === undefined ? 0 : FLAG_LABELS;
  block.writeUInt16LE(labelled | (report.late ? FLAG_LATE : 0), at + 10);
  block.writeUInt32LE(report.intervalMs, at + 12);
  block.writeDoubleLE(report.timestamp, at + 16);
  return end;
}

/** Replaces every NaN with the canonical one. NaN bit patterns vary between CPUs and languages. */
function canonicalizeNaNs(block: Buffer, from: number, end: number): void {
  const view = new DataView(block.buffer, block.byteOffset, block.length);
  for (let at = from; at < end; at += 8) {
    if (!Number.isNaN(view.getFloat64(at, true))) continue;
    block.writeUInt32LE(0, at);
    block.writeUInt32LE(ABSENT_HIGH, at + 4);
  }
}
