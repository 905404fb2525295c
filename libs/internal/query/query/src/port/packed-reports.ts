/** Whole reports in a form that can cross a thread or the network: each schema once, and one value array. */
import type { Report, Schema } from '@ringwatch/metrics';

export interface PackedReports {
  readonly schemas: readonly Schema[];
  /** `schema` is a position in `schemas`. */
  readonly rows: readonly (Omit<Report, 'schema' | 'values'> & { readonly schema: number })[];
  /** The values of all rows, in their order. */
  readonly values: Uint8Array;
}

export function packReports(reports: readonly Report[]): PackedReports {
  const positions = new Map<string, number>();
  const schemas: Schema[] = [];
  const values = Buffer.allocUnsafeSlow(reports.reduce((sum, report) => sum + report.values.length, 0));
  let at = 0;
  const rows = reports.map(({ hostId, timestamp, intervalMs, labels, late, schema, values: own }) => {
    const { hash, keys } = schema;
    if (!positions.has(hash)) positions.set(hash, schemas.push({ hash, keys }) - 1);
    at += own.copy(values, at);
    return { hostId, timestamp, intervalMs, labels, late, schema: positions.get(hash) as number };
  });
  return { schemas, rows, values };
}

export function unpackReports({ schemas, rows, values }: PackedReports): Report[] {
  const bytes = asBuffer(values);
  let at = 0;
  return rows.map(({ hostId, timestamp, intervalMs, labels, late, schema: position }) => {
    const schema = schemas[position] as Schema;
    const own = bytes.subarray(at, (at += schema.keys.length * 8));
    return { hostId, timestamp, intervalMs, labels, late, schema, values: own };
  });
}

/** A structured clone turns a `Buffer` into a plain `Uint8Array`. This views it as a `Buffer` again. */
export function asBuffer({ buffer, byteOffset, byteLength }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, byteLength);
}
