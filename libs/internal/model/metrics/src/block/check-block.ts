/**
 * Validates the records of an untrusted block in place. The result is one byte per record, and a valid record
 * allocates nothing.
 *
 * 1. A record is valid exactly when its report passes `validateReport` and the record is the canonical
 *    encoding of that report, as `encodeBlock` writes it. Duplicate detection relies on equal reports having
 *    equal bytes.
 * 2. The error message of an invalid record is built only when the response needs it.
 */
import { Fault } from '@ringwatch/kernel';
import { LABELS_BYTES_MAX, type Limits } from '../limits.ts';
import { hasControls } from '../plain-text.ts';
import type { Schema } from '../schema.ts';
import { INTERVAL_MAX_MS, validateReport } from '../validate.ts';
import { FLAG_LABELS, LABEL_HEADER_BYTES, RECORD_HEADER_BYTES, type Block } from './block.ts';
import { ABSENT_HIGH } from './write-block.ts';

/** The validation result of a record: valid, invalid, or with an unusable schema. */
export const RecordCheck = { good: 0, refused: 1, schema: 2 } as const;

/**
 * Returns one {@link RecordCheck} per record.
 * @param schemas the result of `resolveSchemas` for the block's schema table.
 * @param nowMs the broker's wall time, in Unix milliseconds.
 */
export function checkRecords(
  block: Block,
  schemas: readonly (Schema | Fault)[],
  limits: Limits,
  nowMs: number,
): Uint8Array {
  const checks = new Uint8Array(block.count);
  const bounds = { fromMs: nowMs - limits.pastMaxMs, toMs: nowMs + limits.futureMaxMs };
  const fits = block.schemas.map(({ columns }, place) => {
    const schema = schemas[place];
    return !(schema instanceof Fault) && schema?.keys.length === columns;
  });
  for (let at = block.start, i = 0; at < block.end; at = block.next(at), i++) {
    if (fits[block.schemaAt(at)] !== true) checks[i] = RecordCheck.schema;
    else if (!isValidRecord(block, at, limits, bounds)) checks[i] = RecordCheck.refused;
  }
  return checks;
}

/** Returns the fault of a record that {@link checkRecords} rejected. */
export function recordFault(
  block: Block,
  at: number,
  schemas: readonly (Schema | Fault)[],
  limits: Limits,
  nowMs: number,
): Fault {
  const schema = schemas[block.schemaAt(at)];
  if (schema instanceof Fault) return schema;
  const { columns } = block.schemas[block.schemaAt(at)] as { columns: number };
  if (schema?.keys.length !== columns) {
    const message = `the block declares ${columns} columns for a schema with ${schema?.keys.length} keys`;
    return new Fault('invalid_argument', message, { reason: 'schema_columns' });
  }
  const report = block.reportAt(at, schemas as readonly Schema[]);
  return (
    validateReport(report, limits, nowMs) ??
    new Fault('invalid_argument', 'the record is not in its canonical form', {
      reason: 'record_not_canonical',
    })
  );
}

interface TimeBounds {
  readonly fromMs: number;
  readonly toMs: number;
}

function isValidRecord(block: Block, at: number, limits: Limits, bounds: TimeBounds): boolean {
  const { view } = block;
  const hostAt = at + RECORD_HEADER_BYTES;
  const labelsAt = hostAt + view.getUint16(at + 6, true);
  const labelsEnd = labelsAt + view.getUint16(at + 8, true);
  const flags = view.getUint16(at + 10, true);
  const timestamp = view.getFloat64(at + 16, true);
  const valuesAt = block.valuesAt(at);
  return (
    timestamp >= 0 &&
    timestamp * 1_000 >= bounds.fromMs &&
    timestamp * 1_000 <= bounds.toMs &&
    view.getUint32(at + 12, true) <= INTERVAL_MAX_MS &&
    (flags & ~FLAG_LABELS) === 0 &&
    labelsAt > hostAt &&
    labelsAt - hostAt <= limits.hostIdBytesMax &&
    isPlain(block.bytes, hostAt, labelsAt) &&
    (labelsAt === labelsEnd || (flags !== 0 && areLabels(block.bytes, labelsAt, labelsEnd, limits))) &&
    isZero(view, labelsEnd, valuesAt) &&
    areValues(view, valuesAt, block.next(at))
  );
}

/** Returns true if every value is finite or is the canonical NaN that means absent. */
function areValues(view: DataView, from: number, end: number): boolean {
  for (let at = from; at < end; at += 8) {
    const high = view.getUint32(at + 4, true);
    if ((high & 0x7ff00000) !== 0x7ff00000) continue;
    if (high !== ABSENT_HIGH || view.getUint32(at, true) !== 0) return false;
  }
  return true;
}

function isZero(view: DataView, from: number, end: number): boolean {
  for (let at = from; at < end; at++) if (view.getUint8(at) !== 0) return false;
  return true;
}

/** Checks for well-formed UTF-8 without control characters or line breaks. Only non-ASCII text is decoded. */
function isPlain(bytes: Buffer, from: number, end: number): boolean {
  for (let at = from; at < end; at++) {
    const byte = bytes[at] as number;
    if (byte >= 0x80) return isPlainText(bytes.subarray(from, end));
    if (byte < 0x20 || byte === 0x7f) return false;
  }
  return true;
}

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

function isPlainText(bytes: Buffer): boolean {
  try {
    return !hasControls(utf8.decode(bytes));
  } catch {
    return false;
  }
}

/** Checks that the labels fill the range exactly, are sorted by name, unique and within the limits. */
function areLabels(bytes: Buffer, from: number, end: number, limits: Limits): boolean {
  let count = 0;
  let sum = 0;
  let before = -1;
  for (let at = from; at < end;) {
    if (at + LABEL_HEADER_BYTES > end) return false;
    const nameAt = at + LABEL_HEADER_BYTES;
    const valueAt = nameAt + bytes.readUInt16LE(at);
    const next = valueAt + bytes.readUInt16LE(at + 2);
    if (next > end || next - nameAt > limits.labelBytesMax || !isLabel(bytes, nameAt, valueAt)) return false;
    if (!isPlain(bytes, valueAt, next)) return false;
    if (before >= 0 && compareNames(bytes, before, nameAt) >= 0) return false;
    before = nameAt;
    sum += next - nameAt;
    if (++count > limits.labelsPerReportMax || sum > LABELS_BYTES_MAX) return false;
    at = next;
  }
  return true;
}

/** Compares the label names at two offsets in byte order. */
function compareNames(bytes: Buffer, a: number, b: number): number {
  const endOf = (nameAt: number): number => nameAt + bytes.readUInt16LE(nameAt - LABEL_HEADER_BYTES);
  return bytes.compare(bytes, b, endOf(b), a, endOf(a));
}

/** `[a-zA-Z_][a-zA-Z0-9_]*`, but not `__proto__`. */
function isLabel(bytes: Buffer, from: number, end: number): boolean {
  for (let at = from; at < end; at++) {
    const byte = bytes[at] as number;
    const letter = (byte | 0x20) >= 0x61 && (byte | 0x20) <= 0x7a;
    const digit = byte >= 0x30 && byte <= 0x39;
    if (!letter && byte !== 0x5f && !(digit && at > from)) return false;
  }
  return end > from && !(end - from === 9 && bytes.toString('latin1', from, end) === '__proto__');
}
