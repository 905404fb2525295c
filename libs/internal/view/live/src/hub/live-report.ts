import type { IncomingReport } from '../latest-table.ts';
import { valueAt, type Report } from '@ringwatch/metrics';

/** Converts a report to the form that the live protocol uses. */
export function liveReport(report: Report): IncomingReport {
  const { hostId, timestamp, intervalMs, labels, schema, late } = report;
  const values = Float64Array.from(schema.keys, (_key, column) => valueAt(report, column));
  return { hostId, timestamp, intervalMs, labels, schema, values, late };
}
