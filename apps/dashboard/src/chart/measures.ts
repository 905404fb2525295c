/** The built-in measures of the fleet map as PromQL, with one series per host. */
import type { Unit } from '../format/units.ts';
import { selectorOf } from './promql-text.ts';

/** Writes a selector. It may add matchers for the hosts. */
export type Select = (name: string, ...matchers: string[]) => string;

export interface Measure {
  readonly id: string;
  readonly title: string;
  readonly unit: Unit;
  /** @param isLarge selects a form that reads fewer series, if the measure has one. */
  expr(value: Select, rate: Select, isLarge: boolean): string;
}

const CPU = 'cpu_seconds_total';
const IDLE = 'mode=~"idle|iowait"';
const sum = (expr: string): string => `sum by (instance) (${expr})`;

export const MEASURES: readonly Measure[] = [
  {
    id: 'cpu',
    title: 'CPU busy',
    unit: 'percent',
    // The form for large fleets reads only the idle modes. It is too high in a host's first rate window.
    expr: (_value, rate, isLarge) =>
      isLarge
        ? `clamp_min(1 - avg by (instance) (sum without (mode) (${rate(CPU, IDLE)})), 0)`
        : `1 - ${sum(rate(CPU, IDLE))} / ${sum(rate(CPU))}`,
  },
  {
    id: 'memory',
    title: 'Memory used',
    unit: 'percent',
    expr: (value) =>
      `max by (instance) (1 - ${value('memory_available_bytes')} / ${value('memory_total_bytes')})`,
  },
  {
    id: 'load',
    title: 'Load (1 min)',
    unit: 'number',
    expr: (value) => `max by (instance) (${value('load1')})`,
  },
  {
    id: 'network',
    title: 'Network',
    unit: 'bytes-per-second',
    expr: (_value, rate) =>
      ['receive', 'transmit']
        .map((way) => sum(rate(`network_${way}_bytes_total`, 'device!~"lo|lo0"')))
        .join(' + '),
  },
  {
    id: 'space',
    title: 'Disk space used',
    unit: 'percent',
    expr: (value) => `max by (instance) (${usedSpace(value)})`,
  },
  {
    id: 'disk',
    title: 'Disk I/O',
    unit: 'bytes-per-second',
    expr: (_value, rate) =>
      ['read', 'written'].map((way) => sum(rate(`disk_${way}_bytes_total`))).join(' + '),
  },
];

/** @param hosts matchers that restrict the hosts. */
export function measureExpr(
  measure: Measure,
  window: string,
  hosts: readonly string[],
  isLarge = false,
): string {
  const value: Select = (name, ...matchers) => selectorOf(name, ...matchers, ...hosts);
  return measure.expr(value, (...selector) => `rate(${value(...selector)}[${window}])`, isLarge);
}

/** The used fraction of each file system, as `df` computes it: reserved blocks count as neither part. */
export function usedSpace(value: Select): string {
  const [size, free, available] = ['size', 'free', 'available'].map((part) =>
    value(`filesystem_${part}_bytes`),
  );
  const used = `(${size} - (${free} or ${available}))`;
  return `${used} / (${used} + ${available})`;
}
