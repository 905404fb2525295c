import { packValues, schemaOf, type Report } from '@ringwatch/metrics';

/** A report of a host in rack r7. */
export function report(hostId: string, timestamp: number, metrics: Readonly<Record<string, number>>): Report {
  const schema = schemaOf(Object.keys(metrics));
  const values = packValues(schema.keys.map((key) => metrics[key] as number));
  return { hostId, timestamp, intervalMs: 1_000, labels: { rack: 'r7' }, schema, values, late: false };
}
