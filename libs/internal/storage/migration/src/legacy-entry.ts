/** Decodes a log entry of the legacy broker (docs/internals/formats/legacy-folder.md). */
import { Fault } from '@ringwatch/kernel';
import { decodeLabels, SCHEMA_HASH_BYTES, schemaHash, type Report, type Schema } from '@ringwatch/metrics';
import type { LegacySettings } from './legacy-snapshot.ts';

export type LegacyEntry = { readonly timeMs: number } & (
  | {
      readonly kind: 'reports';
      /** Undefined stands for a report whose schema is in neither the snapshot nor the log. */
      readonly reports: readonly (Report | undefined)[];
    }
  | { readonly kind: 'watermark' }
  | { readonly kind: 'settings'; readonly settings: LegacySettings }
);

const VERSION = 1;
const KINDS = ['reports', 'watermark', 'settings'] as const;
const HEADER_BYTES = 16;
const RECORD_HEADER_BYTES = 24;
const FLAG_LABELS = 1;
const EMPTY_SCHEMA_HASH = schemaHash([]);

/**
 * @param known schemas by hash; the schemas that the entry defines are added.
 * @throws {Fault} `unimplemented` for an unknown version or kind.
 */
export function decodeEntry(bytes: Buffer, known: Map<string, Schema>): LegacyEntry {
  const kind = KINDS[bytes.readUInt8(1)];
  if (bytes[0] !== VERSION || kind === undefined)
    throw new Fault('unimplemented', `a log entry has the unknown version ${bytes[0]} or kind ${bytes[1]}`);
  const timeMs = bytes.readDoubleLE(8);
  if (kind === 'watermark') return { kind, timeMs };
  if (kind === 'settings')
    return { kind, timeMs, settings: JSON.parse(bytes.toString('utf8', HEADER_BYTES)) as LegacySettings };
  const schemas: (Schema | undefined)[] = [];
  let at = HEADER_BYTES + 4;
  for (let left = bytes.readUInt32LE(HEADER_BYTES); left > 0; left--) {
    const hash = bytes.toString('hex', at, at + SCHEMA_HASH_BYTES);
    const keysAt = at + SCHEMA_HASH_BYTES + 4;
    at = keysAt + bytes.readUInt32LE(at + SCHEMA_HASH_BYTES);
    if (!known.has(hash) && (at > keysAt || hash === EMPTY_SCHEMA_HASH))
      known.set(hash, { hash, keys: at > keysAt ? bytes.toString('utf8', keysAt, at).split('\n') : [] });
    schemas.push(known.get(hash));
  }
  const reports: (Report | undefined)[] = [];
  for (let left = bytes.readUInt32LE(4); left > 0; left--) {
    const record = bytes.subarray(at, at + bytes.readUInt32LE(at));
    const schema = schemas[record.readUInt16LE(4)];
    reports.push(schema && decodeRecord(record, schema));
    at += record.length;
  }
  return { kind, timeMs, reports };
}

function decodeRecord(record: Buffer, schema: Schema): Report {
  const labelsAt = RECORD_HEADER_BYTES + record.readUInt16LE(6);
  const valuesAt = labelsAt + record.readUInt16LE(8);
  const hasLabels = (record.readUInt16LE(10) & FLAG_LABELS) !== 0;
  return {
    hostId: record.toString('utf8', RECORD_HEADER_BYTES, labelsAt),
    timestamp: record.readDoubleLE(16),
    intervalMs: record.readUInt32LE(12),
    labels: hasLabels ? decodeLabels(record.subarray(labelsAt, valuesAt)) : undefined,
    schema,
    // A copy, so that a retained report does not pin its segment in memory.
    values: Buffer.from(record.subarray(valuesAt)),
    late: false,
  };
}
