/** The warning and critical thresholds that override the colour scale on the map. */
import { parseValue } from '../format/parse-value.ts';
import { formatValue, type Unit } from '../format/units.ts';
import type { FleetMetric } from './fleet-metrics.ts';

export const SEVERITIES = ['warning', 'critical'] as const;
export type Severity = (typeof SEVERITIES)[number];

/** If `critical` is below `warning`, low values are the bad ones. */
export type Thresholds = Readonly<Record<Severity, number>>;

/** The sign that marks a severity for viewers who cannot tell the colours apart. */
export const SEVERITY_SIGNS: Readonly<Record<Severity, string>> = { warning: '!', critical: '!!' };

/** Returns the text that applies while the field is empty. Only utilizations have defaults. */
export function defaultThresholds({ full }: FleetMetric): string {
  return full === undefined ? 'off' : '75, 90';
}

/** Parses `WARNING, CRITICAL`, a single critical value, or `off`. Empty text is the metric's default. */
export function parseThresholds(text: string, metric: FleetMetric): Thresholds | 'off' | 'invalid' {
  const given = text.trim() || defaultThresholds(metric);
  if (given.toLowerCase() === 'off') return 'off';
  const parts = given.replaceAll(/(?<=\d)\s+(?=[a-z%])/gi, '').split(/[\s,]+/);
  const values = parts.filter(Boolean).map((part) => parseValue(part, metric.unit));
  const [warning, critical] = [values[0], values.at(-1)];
  return warning === undefined || critical === undefined || values.length > 2
    ? 'invalid'
    : { warning, critical };
}

/** Returns the highest severity whose threshold `value` has reached. */
export function severityOf(
  value: number | undefined,
  thresholds: Thresholds | undefined,
): Severity | undefined {
  if (value === undefined || thresholds === undefined) return undefined;
  const sign = isFalling(thresholds) ? -1 : 1;
  return SEVERITIES.findLast((severity) => sign * value >= sign * thresholds[severity]);
}

export function isFalling({ warning, critical }: Thresholds): boolean {
  return critical < warning;
}

/** Formats one threshold, such as `≥ 90 %`. */
export function formatThreshold(thresholds: Thresholds, severity: Severity, unit: Unit): string {
  return `${isFalling(thresholds) ? '≤' : '≥'} ${formatValue(thresholds[severity], unit)}`;
}
