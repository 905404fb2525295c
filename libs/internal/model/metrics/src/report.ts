import { sameLabels, type Labels } from './labels.ts';
import type { Schema } from './schema.ts';

/**
 * One host's metrics at one instant. `values` holds one little-endian float64 per key of the schema, and NaN
 * means absent. (hostId, timestamp) is the report's unique key.
 */
export interface Report {
  readonly hostId: string;
  /** Unix seconds, optionally fractional. */
  readonly timestamp: number;
  /** The host's reporting interval in milliseconds, or 0 if it is unknown. */
  readonly intervalMs: number;
  /** If undefined, the host keeps its current labels. */
  readonly labels: Labels | undefined;
  readonly schema: Schema;
  readonly values: Buffer;
  /** True if the report was older than the retained log when it arrived. */
  readonly late: boolean;
}

/** A report in the form that users write and read: `metrics` maps series keys to finite numbers. */
export interface PlainReport {
  readonly hostId: string;
  readonly timestamp: number;
  readonly intervalMs?: number;
  readonly labels?: Labels;
  readonly metrics: Readonly<Record<string, number>>;
  readonly late?: boolean;
}

/** Encodes one value per key of the schema, in the schema's order. NaN means absent. */
export function packValues(values: readonly number[]): Buffer {
  const packed = Buffer.allocUnsafe(values.length * 8);
  const view = new DataView(packed.buffer, packed.byteOffset, packed.length);
  for (let i = 0; i < values.length; i++) view.setFloat64(i * 8, values[i] as number, true);
  return packed;
}

/** The value of column `index`; NaN when absent. */
export function valueAt(report: Report, index: number): number {
  return report.values.readDoubleLE(index * 8);
}

/** Converts a report to its plain form. Absent values are omitted. */
export function toPlain(report: Report): PlainReport {
  const metrics: Record<string, number> = Object.create(null);
  const keys = report.schema.keys;
  for (let i = 0; i < keys.length; i++) {
    const value = valueAt(report, i);
    if (!Number.isNaN(value)) metrics[keys[i] as string] = value;
  }
  return {
    hostId: report.hostId,
    timestamp: report.timestamp,
    ...(report.intervalMs > 0 && { intervalMs: report.intervalMs }),
    ...(report.labels && { labels: report.labels }),
    metrics,
    ...(report.late && { late: true }),
  };
}

/** Returns true if both reports have the same key and content: a duplicate rather than a conflict. */
export function sameReport(a: Report, b: Report): boolean {
  return (
    a.hostId === b.hostId &&
    a.timestamp === b.timestamp &&
    a.intervalMs === b.intervalMs &&
    sameLabels(a.labels, b.labels) &&
    sameMetrics(a, b)
  );
}

/** Ignores absent columns, because the JSON codec omits them. */
function sameMetrics(a: Report, b: Report): boolean {
  if (a.schema.hash === b.schema.hash && a.values.equals(b.values)) return true;
  const [present, others] = [presentMetrics(a), presentMetrics(b)];
  return (
    present.length === others.length &&
    present.every(([key, value], i) => key === others[i]?.[0] && Object.is(value, others[i][1]))
  );
}

function presentMetrics(report: Report): (readonly [key: string, value: number])[] {
  const all = report.schema.keys.map((key, i) => [key, valueAt(report, i)] as const);
  return all.filter(([, value]) => !Number.isNaN(value));
}
