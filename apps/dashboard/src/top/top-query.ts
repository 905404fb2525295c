/** Translates the Top page's source into a request for the ranking, and into PromQL for the sparklines. */
import { isCounter } from '@ringwatch/metrics';
import {
  findMeasure,
  measureExpr,
  reportMatcher,
  selectorOf,
  type HostFilter,
} from '@ringwatch/host-measures';
import { rateWindow } from '../chart/promql-text.ts';
import { unitOf, type Unit } from '../format/units.ts';
import type { TopFunction, TopParams } from './top-params.ts';

export interface TopQuery {
  readonly title: string;
  readonly unit: Unit;
  readonly function: TopFunction;
  /** The parameters of `/api/v1/top`, without `k` and the range. */
  readonly parameters: readonly [name: string, value: string][];
  /** Returns the expression with one series for each host that `hosts` selects. */
  history(hosts: HostFilter): string;
}

/** Rates assume this reporting interval. Their window then also holds two reports that are a minute apart. */
const INTERVAL_SECONDS = 30;
/** The name of a selector, before the braces or quoted inside them. */
const NAME = /^\s*(?:([^\s{]+)|\{\s*(?:__name__\s*=\s*)?"([^"\\]*)"\s*[,}])/;

/**
 * Returns undefined if the source is empty or names an unknown measure.
 * @param isLarge true once a query has exceeded a limit of the brokers.
 */
export function topQueryOf(params: TopParams, step: number, isLarge = false): TopQuery | undefined {
  const { kind, text } = params.source;
  const measure = kind === 'measure' ? findMeasure(text) : undefined;
  if (text.trim() === '' || (kind === 'measure' && measure === undefined)) return undefined;
  const [, bare, quoted] = kind === 'metric' ? (NAME.exec(text) ?? []) : [];
  const name = bare ?? quoted ?? '';
  const reducer = params.function ?? (isCounter(name) ? 'rate' : 'avg');
  const together = reducer === 'rate' ? 'sum' : params.order === 'top' ? 'max' : 'min';
  const window = rateWindow(step, INTERVAL_SECONDS);
  const builtIn = (hosts?: HostFilter): string | undefined =>
    measure && measureExpr(measure, { window, hosts, isLarge });
  const series = (hosts: HostFilter): string => {
    const matcher = reportMatcher(hosts);
    if (kind === 'metric') return stepsOf(withMatcher(text, bare, matcher), reducer, step, window);
    // An arbitrary expression cannot take a matcher. The line break ends a comment.
    const own = builtIn(hosts) ?? `(${text}\n) and on (instance) up{${matcher}}`;
    return reducer === 'rate' ? `rate((${own})[${window}:${step}s])` : own;
  };
  return {
    title: measure?.title ?? text,
    unit: unitFor(measure?.unit ?? unitOf(name.replace(/_total$/, '')), reducer),
    function: reducer,
    parameters: [
      [kind === 'metric' ? 'metric' : 'expr', builtIn() ?? text],
      ['function', reducer],
      ['together', together],
      ['order', params.order],
      ...params.labels.map((label): [string, string] => ['label', label]),
    ],
    history: (hosts) =>
      measure && reducer !== 'rate' ? series(hosts) : `${together} by (instance) (${series(hosts)})`,
  };
}

/** Adds a matcher to a selector. A name such as `disk.used`, which `/api/v1/top` accepts, gets its quotes. */
function withMatcher(selector: string, bareName: string | undefined, matcher: string): string {
  const own = /\{(.*)\}/s.exec(selector)?.[1]?.trim() ?? '';
  const matchers = own === '' ? [matcher] : [matcher, own];
  return bareName === undefined ? `{${matchers.join(', ')}}` : selectorOf(bareName, ...matchers);
}

/** Reduces each step as the ranking reduces the range. A step without a report repeats the last value. */
function stepsOf(selector: string, reducer: TopFunction, step: number, window: string): string {
  if (reducer === 'rate') return `rate(${selector}[${window}])`;
  if (reducer === 'last') return selector;
  const call = reducer === 'p95' ? 'quantile_over_time(0.95, ' : `${reducer}_over_time(`;
  return `${call}${selector}[${step}s]) or ${selector}`;
}

/** Seconds per second are a fraction of time. */
function unitFor(unit: Unit, reducer: TopFunction): Unit {
  if (reducer !== 'rate') return unit;
  return unit === 'bytes' ? 'bytes-per-second' : unit === 'seconds' ? 'percent' : 'per-second';
}
