import { packValues, toPlain, type Report } from './report.ts';
import { schemaOf } from './schema.ts';

/** Adds the values of `source` that `stored` lacks, and counts them. All other content stays. */
export function fillReport(stored: Report, source: Report): { report: Report; added: number } {
  const kept = toPlain(stored).metrics;
  const missing = Object.entries(toPlain(source).metrics).filter(([key]) => kept[key] === undefined);
  if (missing.length === 0) return { report: stored, added: 0 };
  const all = new Map([...missing, ...Object.entries(kept)]);
  const schema = schemaOf([...new Set([...stored.schema.keys, ...all.keys()])]);
  const values = packValues(schema.keys.map((key) => all.get(key) ?? Number.NaN));
  return { report: { ...stored, schema, values }, added: missing.length };
}
