/** Resolves the Top page's source to its requests, title and unit. */
import { metricNameOf, planTop, type TopFunction, type TopPlan } from '@ringwatch/dashboards';
import { findMeasure } from '@ringwatch/host-measures';
import { isCounter } from '@ringwatch/metrics';
import { unitOf, type Unit } from '../format/units.ts';
import type { TopParams } from './top-params.ts';

export interface TopQuery extends TopPlan {
  readonly title: string;
  readonly unit: Unit;
}

/**
 * Returns undefined if the source is empty or names an unknown measure.
 * @param isLarge true for a large fleet, and once a query has exceeded a limit of the brokers.
 */
export function topQueryOf(params: TopParams, step: number, isLarge = false): TopQuery | undefined {
  const { kind, text } = params.source;
  const measure = kind === 'measure' ? findMeasure(text) : undefined;
  if (text.trim() === '' || (kind === 'measure' && measure === undefined)) return undefined;
  const name = metricNameOf(params.source);
  const reducer = params.function ?? (isCounter(name) ? 'rate' : 'avg');
  return {
    ...planTop({ ...params, function: reducer }, step, isLarge),
    title: measure?.title ?? text,
    unit: unitFor(measure?.unit ?? unitOf(name.replace(/_total$/, '')), reducer),
  };
}

/** Seconds per second are a fraction of time. */
function unitFor(unit: Unit, reducer: TopFunction): Unit {
  if (reducer !== 'rate') return unit;
  return unit === 'bytes' ? 'bytes-per-second' : unit === 'seconds' ? 'percent' : 'per-second';
}
