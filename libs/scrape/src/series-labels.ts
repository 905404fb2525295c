/** Derives the stored key of an exposed series from the labels of its target, as Prometheus 3 does. */
import { formatSeriesKey, type Labels, type SeriesKey } from '@ringwatch/metrics';
import { parseNumber } from './exposition.ts';

/** The label that holds a number, by metric type. */
const BOUND_LABELS: Readonly<Record<string, string>> = { histogram: 'le', summary: 'quantile' };

/**
 * An exposed label that the target also has gets the prefix `exported_`. So does `host_name`, which would
 * otherwise assign the series to another host than its target.
 * @param type the type of the metric family.
 */
export function storedSeriesKey({ name, labels }: SeriesKey, type: string, target: Labels): string {
  const merged: Record<string, string> = { ...target };
  const conflicts: (readonly [string, string])[] = [];
  for (const [label, value] of labels) {
    if (label === 'host_name' || Object.hasOwn(target, label)) conflicts.push([label, value]);
    else merged[label] = label === BOUND_LABELS[type] ? normalizeBound(value) : value;
  }
  for (const [label, value] of conflicts.sort(([a], [b]) => a.length - b.length)) {
    let renamed = `exported_${label}`;
    while (Object.hasOwn(merged, renamed)) renamed = `exported_${renamed}`;
    merged[renamed] = value;
  }
  return formatSeriesKey(name, merged);
}

/** Writes a bound in the canonical form of OpenMetrics, so that both formats yield the same series. */
function normalizeBound(text: string): string {
  const value = parseNumber(text);
  if (value === undefined) return text;
  if (Number.isNaN(value)) return 'NaN';
  if (!Number.isFinite(value)) return value > 0 ? '+Inf' : '-Inf';
  const size = Math.abs(value);
  if (size !== 0 && (size < 1e-4 || size >= 1e6))
    return value.toExponential().replace(/(?<=e[+-])\d$/, '0$&');
  return Number.isInteger(value) ? `${value}.0` : String(value);
}
