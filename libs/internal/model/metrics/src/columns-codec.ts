/**
 * The binary `columns` codec for single reports, used by the raw tier and the embedded store
 * (docs/internals/formats/columns.md).
 *
 *     u8 version = 1 | u8 flags | u16 label bytes | u32 interval ms | f64 timestamp | 16 B schema hash
 *     | labels | values
 *
 * Numbers are little-endian. The host id is part of the storage key, and the schema is stored once under its
 * hash.
 */
import { Fault } from '@ringwatch/kernel';
import { decodeLabels, encodeLabels } from './labels.ts';
import type { Report } from './report.ts';
import { SCHEMA_HASH_BYTES, type Schema } from './schema.ts';

const VERSION = 1;
const FLAG_LATE = 1;
const FLAG_LABELS = 2;
const HEADER_BYTES = 16 + SCHEMA_HASH_BYTES;

/** Encodes `report`, leaving `start` uninitialized bytes in front for the caller to fill. */
export function encodeColumns(report: Report, start = 0): Buffer {
  const labels = encodeLabels(report.labels);
  const labelsAt = start + HEADER_BYTES;
  const bytes = Buffer.allocUnsafe(labelsAt + labels.length + report.values.length);
  bytes.writeUInt8(VERSION, start);
  bytes.writeUInt8((report.late ? FLAG_LATE : 0) | (report.labels ? FLAG_LABELS : 0), start + 1);
  bytes.writeUInt16LE(labels.length, start + 2);
  bytes.writeUInt32LE(report.intervalMs, start + 4);
  bytes.writeDoubleLE(report.timestamp, start + 8);
  bytes.write(report.schema.hash, start + 16, 'hex');
  labels.copy(bytes, labelsAt);
  report.values.copy(bytes, labelsAt + labels.length);
  return bytes;
}

/** Returns the hex hash of the report's schema. @throws {Fault} as {@link decodeColumns}. */
export function columnsSchemaHash(bytes: Buffer): string {
  if (bytes.length < HEADER_BYTES) throw corrupt('it is shorter than its header');
  if (bytes[0] !== VERSION) throw new Fault('unimplemented', `unsupported columns codec version ${bytes[0]}`);
  return bytes.toString('hex', 16, HEADER_BYTES);
}

/**
 * Decodes a stored report of `hostId`. Its values share memory with `bytes`.
 * @throws {Fault} `unimplemented` for an unknown version, `data_loss` for a wrong length or schema.
 */
export function decodeColumns(hostId: string, bytes: Buffer, schema: Schema): Report {
  if (columnsSchemaHash(bytes) !== schema.hash) throw corrupt('it has a different schema');
  const flags = bytes.readUInt8(1);
  const valuesAt = HEADER_BYTES + bytes.readUInt16LE(2);
  if (bytes.length !== valuesAt + schema.keys.length * 8)
    throw corrupt('its length does not match its schema');
  return {
    hostId,
    timestamp: bytes.readDoubleLE(8),
    intervalMs: bytes.readUInt32LE(4),
    labels: (flags & FLAG_LABELS) === 0 ? undefined : decodeLabels(bytes.subarray(HEADER_BYTES, valuesAt)),
    schema,
    values: bytes.subarray(valuesAt),
    late: (flags & FLAG_LATE) !== 0,
  };
}

function corrupt(why: string): Fault {
  return new Fault('data_loss', `a stored report is corrupt: ${why}`);
}
