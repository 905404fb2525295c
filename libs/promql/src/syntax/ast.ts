/** The syntax tree of an expression. Nodes are plain data. */
import type { Matcher } from '../matcher.ts';

export type ValueType = 'scalar' | 'string' | 'vector' | 'matrix';

export type ArithmeticOperator = '+' | '-' | '*' | '/' | '%' | '^' | 'atan2';
export type ComparisonOperator = '==' | '!=' | '<' | '<=' | '>' | '>=';
export type SetOperator = 'and' | 'or' | 'unless';
export type BinaryOperator = ArithmeticOperator | ComparisonOperator | SetOperator;

/** Aggregations without a parameter, whose result can be computed from one series after another. */
export const REDUCTIONS = ['sum', 'avg', 'min', 'max', 'count', 'group', 'stddev', 'stdvar'] as const;
export const AGGREGATIONS = [...REDUCTIONS, 'topk', 'bottomk', 'quantile', 'count_values'] as const;
export type Reduction = (typeof REDUCTIONS)[number];
export type AggregationOperator = (typeof AGGREGATIONS)[number];

/** Where a node starts in the query. Both count from 1; a column counts UTF-8 bytes, as in Prometheus. */
export interface Position {
  readonly line: number;
  readonly column: number;
}

/** A range, step or offset in seconds. It may depend on the step and the range of the query. */
export type Duration =
  | { readonly kind: 'seconds'; readonly value: number; readonly hasUnit: boolean }
  | { readonly kind: 'step' | 'range' }
  | { readonly kind: 'negate' | 'parens'; readonly operand: Duration }
  | {
      readonly kind: 'binary';
      readonly operator: Exclude<ArithmeticOperator, 'atan2'>;
      readonly left: Duration;
      readonly right: Duration;
    }
  | { readonly kind: 'min_of' | 'max_of'; readonly left: Duration; readonly right: Duration };

export interface TimeModifiers {
  readonly offset?: Duration;
  /** The `@` modifier: Unix milliseconds, or a bound of the query's range. */
  readonly at?: number | 'start' | 'end';
}

interface Node {
  readonly position: Position;
}

export interface NumberLiteral extends Node {
  readonly kind: 'number';
  readonly value: number;
  /** True if it was written as a duration, such as `5m`. */
  readonly hasUnit: boolean;
}

export interface StringLiteral extends Node {
  readonly kind: 'string';
  readonly value: string;
}

export interface Selector extends Node, TimeModifiers {
  readonly kind: 'selector';
  /** The metric name, if it was written before the braces. `matchers` includes it. */
  readonly name: string | undefined;
  readonly matchers: readonly Matcher[];
}

export interface RangeSelector extends Node, TimeModifiers {
  readonly kind: 'range';
  readonly selector: Selector;
  readonly range: Duration;
}

export interface Subquery extends Node, TimeModifiers {
  readonly kind: 'subquery';
  readonly operand: Expression;
  readonly range: Duration;
  readonly step: Duration | undefined;
}

export interface Unary extends Node {
  readonly kind: 'parens' | 'negate' | 'plus';
  readonly operand: Expression;
}

/** `by` and `on` keep the labels; `without` and `ignoring` remove them and the metric name. */
export interface Grouping {
  readonly keeps: boolean;
  readonly labels: readonly string[];
}

export interface Binary extends Node {
  readonly kind: 'binary';
  readonly operator: BinaryOperator;
  /** With `<` or `>`: the operator is `</` or `>/`, which filters the observations of a native histogram. */
  readonly trims?: true;
  readonly left: Expression;
  readonly right: Expression;
  readonly type: 'scalar' | 'vector';
  readonly returnsBool: boolean;
  readonly matching: Grouping | undefined;
  /** `group_left` or `group_right`: the "many" side, and the labels to copy from the opposite side. */
  readonly group: { readonly side: 'left' | 'right'; readonly labels: readonly string[] } | undefined;
}

export interface Aggregation extends Node {
  readonly kind: 'aggregation';
  readonly operator: AggregationOperator;
  readonly parameter: Expression | undefined;
  readonly operand: Expression;
  readonly grouping: Grouping | undefined;
}

export interface Call extends Node {
  readonly kind: 'call';
  readonly name: string;
  readonly args: readonly Expression[];
  readonly type: 'scalar' | 'vector';
}

export type Expression =
  | NumberLiteral
  | StringLiteral
  | Selector
  | RangeSelector
  | Subquery
  | Unary
  | Binary
  | Aggregation
  | Call;

export function typeOf(expression: Expression): ValueType {
  const node = unwrap(expression);
  switch (node.kind) {
    case 'number':
      return 'scalar';
    case 'string':
      return 'string';
    case 'range':
    case 'subquery':
      return 'matrix';
    case 'selector':
    case 'aggregation':
      return 'vector';
    case 'binary':
    case 'call':
      return node.type;
    default:
      return typeOf(node.operand);
  }
}

/** The expression inside any parentheses. */
export function unwrap(expression: Expression): Expression {
  return expression.kind === 'parens' ? unwrap(expression.operand) : expression;
}

export function childrenOf(node: Expression): readonly Expression[] {
  if (node.kind === 'binary') return [node.left, node.right];
  if (node.kind === 'call') return node.args;
  if (node.kind === 'aggregation' && node.parameter !== undefined) return [node.parameter, node.operand];
  return 'operand' in node ? [node.operand] : [];
}

export function isComparison(operator: BinaryOperator): operator is ComparisonOperator {
  return /^[=!<>]/.test(operator);
}

/** The operator as it is written. */
export function operatorText({ operator, trims }: Binary): string {
  return trims === true ? `${operator}/` : operator;
}

export function isSetOperator(operator: BinaryOperator): operator is SetOperator {
  return operator === 'and' || operator === 'or' || operator === 'unless';
}

/** The selectors of an expression from left to right, without `offset` and `@`. */
export function selectorsOf(node: Expression): Selector[] {
  if (node.kind === 'range') return selectorsOf(node.selector);
  if (node.kind !== 'selector') return childrenOf(node).flatMap(selectorsOf);
  const { offset: _offset, at: _at, ...selector } = node;
  return [selector];
}
