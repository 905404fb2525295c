/** Evaluates the host measures, and any metric by name, on the reports that the page receives. */
import {
  customMeasure,
  MEASURE_BY_ID,
  MEASURES,
  usedShare,
  type MeasureMetrics,
} from '@ringwatch/host-measures';
import { isCounter, metricName } from '@ringwatch/metrics';
import type { DecodedReport } from '@ringwatch/live';
import { rateBetween } from '../format/rate.ts';
import { unitOf, type Unit } from '../format/units.ts';
import { traitsOfKey } from '../series-traits.ts';

/** One host's readings at one instant. */
export type Reading = Pick<DecodedReport, 'timestamp' | 'keys' | 'values'>;

export interface FleetMetric extends MeasureMetrics {
  readonly id: string;
  readonly title: string;
  readonly unit: Unit;
  /** The metric names that the page must subscribe to. */
  readonly names: readonly string[];
  /** The value that gets the strongest colour; undefined when it follows the fleet's maximum. */
  readonly full: number | undefined;
  /** Reduces a host's readings to one number, or undefined if they are insufficient. */
  measure(now: Reading, before: Reading | undefined): number | undefined;
}

const [CPU] = MEASURE_BY_ID.cpu.agent.names;

/** Measures that every fleet offers, the default first. */
export const FLEET_METRICS: readonly FleetMetric[] = MEASURES.map((measure) => ({
  ...measure,
  names: measure.agent.names,
  full: measure.unit === 'percent' ? 1 : undefined,
  measure: reducerOf(measure.agent),
}));

/** Returns the built-in measure with this id, or the custom metric whose {@link idOfMetric} it is. */
export function fleetMetric(id: string): FleetMetric {
  const namesake = FLEET_METRICS.find((metric) => idOfMetric(metric.id) === id);
  return FLEET_METRICS.find((metric) => metric.id === id) ?? customMetric(id, namesake?.id ?? id);
}

/** Returns the id of a custom metric: its name, quoted if it collides with a built-in measure's id. */
export function idOfMetric(name: string): string {
  return FLEET_METRICS.some(({ id }) => id === name) ? `"${name}"` : name;
}

/** Filters the metric names for the menu. Raw CPU time is omitted, because only its busy share is useful. */
export function offeredNames<T extends { readonly name: string }>(names: readonly T[]): readonly T[] {
  return names.filter(({ name }) => name !== CPU);
}

/** A custom metric: the maximum over a gauge's series, or the sum of a counter's rates. */
function customMetric(id: string, name: string): FleetMetric {
  const metrics = customMeasure(name, isCounter(name) ? 'rate' : 'gauge');
  const measure = reducerOf(metrics.agent);
  return { ...metrics, id, title: name, unit: unitOf(name), names: [name], full: undefined, measure };
}

function reducerOf({ formula, names }: MeasureMetrics['agent']): FleetMetric['measure'] {
  const [first, second = '', third] = names;
  switch (formula) {
    case 'busy':
      return cpuBusy;
    case 'used':
      return (now) => fullestOf(now, first, second, third);
    case 'rate':
      return sumOfRates(names);
    case 'gauge':
      return maxOf(first);
  }
}

/**
 * Returns the non-idle fraction of all cores' time since the previous reading, or undefined if the host does
 * not report idle time.
 */
function cpuBusy(now: Reading, before: Reading | undefined): number | undefined {
  let busy = 0;
  let all = 0;
  let reportsIdle = false;
  for (const { key, rate } of rates(now, before, [CPU])) {
    all += rate;
    if (traitsOfKey(key).idle) reportsIdle = true;
    else busy += rate;
  }
  return reportsIdle && all > 0 ? busy / all : undefined;
}

function fullestOf(now: Reading, size: string, available: string, free = available): number | undefined {
  const rests = new Map(seriesOf(now, available));
  const frees = free === available ? rests : new Map(seriesOf(now, free));
  let fullest: number | undefined;
  for (const [labels, all] of seriesOf(now, size)) {
    const rest = rests.get(labels);
    const used = rest === undefined ? undefined : usedShare(all, rest, frees.get(labels));
    if (used !== undefined) fullest = Math.max(fullest ?? 0, used);
  }
  return fullest;
}

function maxOf(name: string): (now: Reading) => number | undefined {
  return (now) => {
    let max: number | undefined;
    for (const [, value] of seriesOf(now, name)) if (max === undefined || value > max) max = value;
    return max;
  };
}

/** Yields each series of a metric as its label suffix and its value. */
function* seriesOf({ keys, values }: Reading, name: string): Generator<[labels: string, value: number]> {
  for (let i = 0; i < keys.length; i++) {
    const key = keys[i] as string;
    const value = values[i];
    if (typeof value === 'number' && metricName(key) === name) yield [key.slice(name.length), value];
  }
}

/** Sums the rates of a host's series, excluding idle CPU time and loopback traffic. */
function sumOfRates(names: readonly string[]): FleetMetric['measure'] {
  return (now, before) => {
    let sum: number | undefined;
    for (const { key, rate } of rates(now, before, names)) {
      const { idle, loopback } = traitsOfKey(key);
      if (!idle && !loopback) sum = Math.min(Number.MAX_VALUE, (sum ?? 0) + rate);
    }
    return sum;
  };
}

function* rates(
  now: Reading,
  before: Reading | undefined,
  names: readonly string[],
): Generator<{ key: string; rate: number }> {
  if (before === undefined) return;
  const sameKeys = now.keys === before.keys;
  for (let i = 0; i < now.keys.length; i++) {
    const key = now.keys[i] as string;
    if (!names.includes(metricName(key))) continue;
    const value = now.values[i];
    const old = before.values[sameKeys ? i : before.keys.indexOf(key)];
    if (typeof value !== 'number' || typeof old !== 'number') continue;
    const rate = rateBetween(old, before.timestamp, value, now.timestamp);
    if (rate !== undefined) yield { key, rate };
  }
}
