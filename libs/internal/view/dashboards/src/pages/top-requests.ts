/** The requests of the Top page: two rankings from `/api/v1/top`, and PromQL for the hosts' histories. */
import {
  findMeasure,
  measureExpr,
  omitDown,
  reportMatcher,
  selectorOf,
  type HostFilter,
} from '@ringwatch/host-measures';
import { MINUTE, omitsDownAt, rateWindowSeconds, stepFor, type Span } from './steps.ts';

export type TopFunction = 'avg' | 'max' | 'min' | 'last' | 'rate' | 'p95';

/** The quantity that hosts are ranked by: a built-in measure's id, a selector, or a PromQL expression. */
export interface TopSource {
  readonly kind: 'measure' | 'metric' | 'expr';
  readonly text: string;
}

export interface TopScope {
  readonly source: TopSource;
  readonly function: TopFunction;
  readonly order: 'top' | 'bottom';
  /** Host labels, each as `name=value`. */
  readonly labels: readonly string[];
}

export interface TopPlan {
  readonly function: TopFunction;
  /** The parameters of `/api/v1/top`, without `k` and the range. */
  readonly parameters: readonly [name: string, value: string][];
  /** Returns the expression with one series for each host that `hosts` selects. */
  history(hosts: HostFilter): string;
}

export interface RankingRequests {
  /** The path and parameters of the ranking. */
  readonly current: string;
  /** The ranking of the same range, `shiftSeconds` earlier. */
  readonly earlier: string;
  readonly shiftSeconds: number;
}

/** Rates assume this reporting interval. Their window then also holds two reports that are a minute apart. */
const INTERVAL_SECONDS = 30;
const HISTORY_POINTS_MAX = 120;
/** The API's limit. A host below this rank in the earlier ranking counts as new. */
const EARLIER_K = 1_000;
/** The shift is the round duration next above this fraction of the range: 5 minutes for an hour. */
const SHIFTS_PER_RANGE = 15;
/** The name of a selector, before the braces or quoted inside them. */
const NAME = /^\s*(?:([^\s{]+)|\{\s*(?:__name__\s*=\s*)?"([^"\\]*)"\s*[,}])/;

/** The history of `up` must show its zeros. */
const UP = /\bup\b/;

/** Returns the step of the sparklines. */
export function historyStep({ start, end }: Span): number {
  return stepFor(end - start, HISTORY_POINTS_MAX);
}

/** Returns the metric that a source selects, or an empty text. */
export function metricNameOf({ kind, text }: TopSource): string {
  const [, bare, quoted] = kind === 'metric' ? (NAME.exec(text) ?? []) : [];
  return bare ?? quoted ?? '';
}

/**
 * @param step the {@link historyStep} of the range.
 * @param isLarge true for a large fleet, and once a query has exceeded a limit of the brokers.
 */
export function planTop(scope: TopScope, step: number, isLarge = false): TopPlan {
  const { function: reducer, order, labels } = scope;
  const { kind, text } = scope.source;
  const measure = kind === 'measure' ? findMeasure(text) : undefined;
  const extreme = order === 'top' ? 'max' : 'min';
  const together = reducer === 'rate' ? 'sum' : extreme;
  const windowSeconds = rateWindowSeconds(step, INTERVAL_SECONDS);
  const window = `${windowSeconds}s`;
  const omitsDown = omitsDownAt(step);
  const builtIn = (hosts?: HostFilter): string | undefined =>
    measure && measureExpr(measure, { window, hosts, isLarge, omitsDown });
  const series = (hosts: HostFilter): string => {
    const matcher = reportMatcher(hosts);
    if (kind === 'metric') return stepsOf(withMatcher(text, matcher), reducer, step, window);
    // An arbitrary expression cannot take a matcher. The line break ends a comment.
    const own = builtIn(hosts) ?? `(${text}\n) and on (instance) up{${matcher}}`;
    // The range of the subquery must hold two of its steps.
    return reducer === 'rate' ? `rate((${own})[${Math.max(windowSeconds, 2 * step)}s:${step}s])` : own;
  };
  return {
    function: reducer,
    parameters: [
      [kind === 'metric' ? 'metric' : 'expr', builtIn() ?? text],
      ['function', reducer],
      ['together', together],
      ['order', order],
      ...labels.map((label): [string, string] => ['label', label]),
    ],
    history: (hosts) => {
      if (measure && reducer !== 'rate') return series(hosts);
      const byHost = `${together} by (instance) (${series(hosts)})`;
      return omitsDown && !measure && !UP.test(text) ? omitDown(byHost, [reportMatcher(hosts)]) : byHost;
    },
  };
}

/** A long range is moved back to whole minutes for the rollups, unless its last value is ranked. */
export function rankingRequests(plan: TopPlan, k: number, span: Span): RankingRequests {
  const isRounded = historyStep(span) >= MINUTE && plan.function !== 'last';
  const round = (seconds: number): number => (isRounded ? Math.floor(seconds / MINUTE) * MINUTE : seconds);
  const request = (count: number, shift: number): string => {
    const start = Math.max(0, round(span.start) - shift);
    const range = { k: `${count}`, start: `${start}`, end: `${round(span.end) - shift}` };
    return `/api/v1/top?${new URLSearchParams([...plan.parameters, ...Object.entries(range)]).toString()}`;
  };
  const shiftSeconds = stepFor(span.end - span.start, SHIFTS_PER_RANGE);
  return { current: request(k, 0), earlier: request(EARLIER_K, shiftSeconds), shiftSeconds };
}

/** Adds a matcher to a selector. A name such as `disk.used`, which `/api/v1/top` accepts, gets its quotes. */
function withMatcher(selector: string, matcher: string): string {
  const bareName = NAME.exec(selector)?.[1];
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
