/**
 * Stored series keys of the first key syntax, which are not canonical.
 *
 * 1. A label with an empty value is dropped: `up{job=""}` is read as `up`.
 * 2. A label called `__name__` is read as `exported___name__`, because `__name__` now names the metric.
 * 3. When several stored keys of a report become one key, the value of the canonical key wins, and otherwise
 *    the first value that is present.
 */
import { packValues, valueAt, type Report } from './report.ts';
import { schemaOf, type Schema } from './schema.ts';
import { queriedSeriesKey } from './series-key.ts';

interface Conversion {
  readonly schema: Schema;
  /** For each key of `schema`, the stored columns that may supply its value, in order of precedence. */
  readonly sources: readonly (readonly number[])[];
}

const NAME_LABEL = '__name__';
/** One label of a key in the first syntax. */
const LABEL = /([{,])(\w+)(="(?:[^"\\]|\\.)*")/gs;
/** `null` marks a schema that is canonical. */
const conversions = new WeakMap<Schema, Conversion | null>();

/** The canonical form of a stored series key. A canonical key is returned unchanged. */
export function upgradeSeriesKey(key: string): string {
  if (!key.includes('=""') && !key.includes(NAME_LABEL) && key.isWellFormed()) return key;
  if (key.startsWith('{')) return key; // The first syntax has no quoted metric names.
  let exported = `exported_${NAME_LABEL}`;
  while (key.includes(`${exported}=`)) exported = `exported_${exported}`;
  const renamed = key.replace(LABEL, (label, separator: string, name: string, value: string) =>
    name === NAME_LABEL ? separator + exported + value : label,
  );
  return queriedSeriesKey(renamed.toWellFormed());
}

/** A stored report with canonical series keys. Returns `report` itself if its keys are canonical. */
export function upgradeReport(report: Report): Report {
  const conversion = cachedConversionOf(report.schema);
  if (conversion === null) return report;
  const values = conversion.sources.map(
    (columns) =>
      columns.map((column) => valueAt(report, column)).find((value) => !Number.isNaN(value)) ?? NaN,
  );
  return { ...report, schema: conversion.schema, values: packValues(values) };
}

/** The `metrics` object of a stored JSON report with canonical series keys. */
export function upgradeMetrics<V>(metrics: Readonly<Record<string, V>>): Record<string, V> {
  const upgraded: Record<string, V> = Object.create(null);
  for (const [stored, value] of Object.entries(metrics)) {
    const key = upgradeSeriesKey(stored);
    if (key === stored || !(key in upgraded)) upgraded[key] = value;
  }
  return upgraded;
}

export function isCanonicalSchema(schema: Schema): boolean {
  return cachedConversionOf(schema) === null;
}

function cachedConversionOf(schema: Schema): Conversion | null {
  if (!conversions.has(schema)) conversions.set(schema, conversionOf(schema));
  return conversions.get(schema) ?? null;
}

function conversionOf({ keys }: Schema): Conversion | null {
  const upgraded = keys.map(upgradeSeriesKey);
  // UTF-8 storage replaces lone surrogates, which can leave the keys unsorted.
  if (upgraded.every((key, i) => key === keys[i] && (i === 0 || (keys[i - 1] as string) < key))) return null;
  const columnsByKey = new Map<string, number[]>();
  for (const [column, key] of upgraded.entries()) {
    const others = columnsByKey.get(key) ?? [];
    columnsByKey.set(key, key === keys[column] ? [column, ...others] : [...others, column]);
  }
  const schema = schemaOf([...columnsByKey.keys()]);
  return { schema, sources: schema.keys.map((key) => columnsByKey.get(key) as number[]) };
}
