/** The syntax tree in the form of Prometheus' `/parse_query`. */
import { METRIC_NAME } from '../matcher.ts';
import { formatDecimal } from '../text.ts';
import {
  isSetOperator,
  operatorText,
  typeOf,
  type Binary,
  type Call,
  type Duration,
  type Expression,
  type Selector,
  type TimeModifiers,
} from './ast.ts';
import { durationSeconds } from './durations.ts';
import { SIGNATURES, type Signature } from './signatures.ts';

const CARDINALITIES = { left: 'many-to-one', right: 'one-to-many', none: 'one-to-one' };

export function treeJsonOf(node: Expression): object {
  switch (node.kind) {
    case 'number':
      return { type: 'numberLiteral', val: formatDecimal(node.value) };
    case 'string':
      return { type: 'stringLiteral', val: node.value };
    case 'selector':
      return { type: 'vectorSelector', ...selectionOf(node), ...modifiersOf(node) };
    case 'range':
      return {
        type: 'matrixSelector',
        range: msOf(node.range),
        ...selectionOf(node.selector),
        ...modifiersOf(node),
      };
    case 'subquery':
      return {
        type: 'subquery',
        expr: treeJsonOf(node.operand),
        range: msOf(node.range),
        step: msOf(node.step),
        ...modifiersOf(node),
      };
    case 'parens':
      return { type: 'parenExpr', expr: treeJsonOf(node.operand) };
    case 'negate':
    case 'plus':
      return { type: 'unaryExpr', op: node.kind === 'plus' ? '+' : '-', expr: treeJsonOf(node.operand) };
    case 'binary':
      return {
        type: 'binaryExpr',
        op: operatorText(node),
        lhs: treeJsonOf(node.left),
        rhs: treeJsonOf(node.right),
        matching: matchingOf(node),
        bool: node.returnsBool,
      };
    case 'aggregation':
      return {
        type: 'aggregation',
        op: node.operator,
        expr: treeJsonOf(node.operand),
        param: node.parameter === undefined ? null : treeJsonOf(node.parameter),
        grouping: node.grouping?.labels ?? [],
        without: node.grouping?.keeps === false,
      };
    case 'call':
      return { type: 'call', func: functionOf(node), args: node.args.map(treeJsonOf) };
  }
}

/** The matcher of a name before the braces comes last. */
function selectionOf({ name = '', matchers }: Selector): object {
  const rank = (label: string): number => Number(name !== '' && label === METRIC_NAME);
  return { name, matchers: matchers.toSorted((a, b) => rank(a.name) - rank(b.name)) };
}

function modifiersOf({ offset, at }: TimeModifiers): object {
  return {
    offset: msOf(offset),
    timestamp: typeof at === 'number' ? at : null,
    startOrEnd: typeof at === 'string' ? at : null,
  };
}

function msOf(duration: Duration | undefined): number {
  return duration === undefined ? 0 : Math.round(1_000 * durationSeconds(duration, { step: 0, range: 0 }));
}

function matchingOf({ operator, left, right, matching, group }: Binary): object | null {
  if (typeOf(left) !== 'vector' || typeOf(right) !== 'vector') return null;
  return {
    card: isSetOperator(operator) ? 'many-to-many' : CARDINALITIES[group?.side ?? 'none'],
    labels: matching?.labels ?? [],
    on: matching?.keeps === true,
    include: group?.labels ?? [],
  };
}

function functionOf({ name }: Call): object {
  const { args, least, most, returns } = SIGNATURES.get(name) as Signature;
  return { name, argTypes: args, variadic: most === Infinity ? -1 : most - least, returnType: returns };
}
