/** Validates a Top-K request and applies its defaults. */
import type { Range, TopHostsRequest } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { COMBINERS, isCounter, parseSeriesKey, type Combiner } from '@ringwatch/metrics';
import { METRIC_NAME, parse, parseSelector, typeOf, type Expression, type Matcher } from '@ringwatch/promql';
import { checkRange, choiceOf, invalid, scopeOf } from './query-checks.ts';

const K_DEFAULT = 10;
const K_MAX = 1_000;
const ORDERS = ['top', 'bottom'] as const;
const FUNCTIONS = ['avg', 'max', 'min', 'last', 'rate', 'p95'] as const;
export type TopFunction = (typeof FUNCTIONS)[number];

export interface SelectorSource {
  readonly matchers: readonly Matcher[];
  /** The metric name, unless the selector can match several metrics. */
  readonly name: string | undefined;
}

export interface TopQuery {
  readonly source: SelectorSource | { readonly expression: Expression };
  readonly k: number;
  readonly order: (typeof ORDERS)[number];
  readonly function: TopFunction;
  readonly together: Combiner;
  readonly range: Range;
  readonly labels: TopHostsRequest['labels'];
  readonly scope: readonly string[] | undefined;
}

/** @throws {Fault} `invalid_argument`, naming the parameter. */
export function topQueryOf(request: TopHostsRequest): TopQuery {
  const { k = K_DEFAULT, range, labels } = request;
  const source = sourceOf(request);
  if (!Number.isInteger(k) || k < 1 || k > K_MAX)
    throw invalid('k_invalid', `k is ${k}; use a whole number from 1 to ${K_MAX}`);
  const order = choiceOf(request.order, ORDERS, 'order', { reason: 'order_unknown' });
  const name = choiceOf(request.function || defaultFunction(source), FUNCTIONS, 'function');
  const extreme = order === 'top' ? 'max' : 'min';
  const together = choiceOf(request.together || (name === 'rate' ? 'sum' : extreme), COMBINERS, 'together');
  checkRange(range);
  return { source, k, order, function: name, together, range, labels, scope: scopeOf(request.onlyHosts) };
}

function defaultFunction(source: TopQuery['source']): TopFunction {
  if ('expression' in source) return 'last';
  return isCounter(source.name ?? '') ? 'rate' : 'avg';
}

function sourceOf({ metric, expr }: TopHostsRequest): TopQuery['source'] {
  if (metric === '' && expr === '')
    throw invalid('metric_missing', 'the query names no metric; set metric or expr');
  if (metric !== '' && expr !== '')
    throw invalid('expr_invalid', 'the query has both metric and expr; set only one of them');
  if (metric !== '') {
    const matchers = parseAs('metric', () => matchersOf(metric));
    return { matchers, name: matchers.find(({ name, type }) => name === METRIC_NAME && type === '=')?.value };
  }
  const expression = parseAs('expr', () => parse(expr));
  if (typeOf(expression) === 'vector') return { expression };
  const remedy = 'use an instant vector, such as rate(requests_total[5m])';
  throw invalid('expr_invalid', `expr has the type ${typeOf(expression)}; ${remedy}`);
}

/** Also accepts a series key that PromQL would need quotes for, such as `disk.used{mount="/"}`. */
function matchersOf(metric: string): readonly Matcher[] {
  try {
    return parseSelector(metric);
  } catch (syntaxError) {
    if (metric.includes('(') && isExpression(metric))
      throw invalid('metric_invalid', 'this is an expression and not a selector; pass it as expr');
    try {
      const { name, labels } = parseSeriesKey(metric);
      const pairs = [[METRIC_NAME, name] as const, ...labels];
      return pairs.map(([label, value]) => ({ name: label, type: '=', value }));
    } catch {
      throw syntaxError;
    }
  }
}

function isExpression(text: string): boolean {
  try {
    parse(text);
    return true;
  } catch {
    return false;
  }
}

function parseAs<T>(parameter: 'metric' | 'expr', read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    throw invalid(`${parameter}_invalid`, `${parameter}: ${error.detail}`);
  }
}
