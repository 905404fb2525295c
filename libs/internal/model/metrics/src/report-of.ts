import { packValues, type Report } from './report.ts';
import { schemaOf } from './schema.ts';

/** A report with these metrics. */
export function reportOf(hostId: string, timestamp: number, metrics: Record<string, number>): Report {
  const schema = schemaOf(Object.keys(metrics));
  const values = packValues(schema.keys.map((key) => metrics[key] as number));
  return { hostId, timestamp, intervalMs: 1_000, labels: undefined, schema, values, late: false };
}
