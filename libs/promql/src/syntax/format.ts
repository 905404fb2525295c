/** Prints an expression in the canonical form of Prometheus' `format_query`. Comments are lost. */
import { METRIC_NAME } from '../matcher.ts';
import { compareText, formatDecimal, formatDuration, quote, quoteName } from '../text.ts';
import {
  childrenOf,
  operatorText,
  type Aggregation,
  type Binary,
  type Duration,
  type Expression,
  type Selector,
  type Subquery,
  type TimeModifiers,
} from './ast.ts';

/** A node that is longer is split over several lines. */
const LINE_LENGTH_MAX = 100;
const INDENT = '  ';

export function format(expression: Expression): string {
  const lines = new Map<Expression, string>();
  const flat = (node: Expression): string => {
    const line = lines.get(node) ?? oneLine(node, flat);
    lines.set(node, line);
    return line;
  };
  const pretty = (node: Expression, indent: string): string => {
    const inner = (child: Expression): string => pretty(child, indent + INDENT);
    const wrapped = (head: string): string =>
      `${indent}${head}(\n${childrenOf(node).map(inner).join(',\n')}\n${indent})`;
    if (flat(node).length <= LINE_LENGTH_MAX) return indent + flat(node);
    switch (node.kind) {
      case 'binary':
        return `${inner(node.left)}\n${indent}${operatorOf(node)}\n${inner(node.right)}`;
      case 'aggregation':
        return wrapped(headOf(node));
      case 'call':
        return wrapped(node.name);
      case 'parens':
        return wrapped('');
      case 'subquery':
        return pretty(node.operand, indent) + suffixOf(node);
      case 'negate':
      case 'plus':
        return `${indent}${node.kind === 'negate' ? '-' : '+'}${pretty(node.operand, indent).trimStart()}`;
      default:
        return indent + flat(node);
    }
  };
  return pretty(expression, '');
}

function oneLine(node: Expression, flat: (child: Expression) => string): string {
  switch (node.kind) {
    case 'number':
      return numberOf(node);
    case 'string':
      return quote(node.value);
    case 'selector':
      return selectorOf(node) + modifiersOf(node);
    case 'range':
      return `${selectorOf(node.selector)}[${durationOf(node.range)}]${modifiersOf(node)}`;
    case 'subquery':
      return flat(node.operand) + suffixOf(node);
    case 'parens':
      return `(${flat(node.operand)})`;
    case 'negate':
    case 'plus':
      return `${node.kind === 'negate' ? '-' : '+'}${flat(node.operand)}`;
    case 'binary':
      return `${flat(node.left)} ${operatorOf(node)} ${flat(node.right)}`;
    case 'aggregation':
    case 'call':
      return `${node.kind === 'call' ? node.name : headOf(node)}(${childrenOf(node).map(flat).join(', ')})`;
  }
}

function numberOf({ value, hasUnit }: { readonly value: number; readonly hasUnit: boolean }): string {
  return hasUnit ? formatDuration(value * 1_000) : formatDecimal(value);
}

function selectorOf({ name, matchers }: Selector): string {
  const shown = matchers.filter((matcher) => name === undefined || matcher.name !== METRIC_NAME);
  const items = shown.map((matcher) => `${quoteName(matcher.name)}${matcher.type}${quote(matcher.value)}`);
  return `${name ?? ''}${items.length === 0 ? '' : `{${items.sort(compareText).join(',')}}`}`;
}

function suffixOf(node: Subquery): string {
  const step = node.step === undefined ? '' : durationOf(node.step);
  return `[${durationOf(node.range)}:${step}]${modifiersOf(node)}`;
}

function modifiersOf({ at, offset }: TimeModifiers): string {
  const time = typeof at === 'number' ? (at / 1_000).toFixed(3) : `${at}()`;
  const shift = offset === undefined ? '' : ` offset ${durationOf(offset)}`;
  return at === undefined ? shift : ` @ ${time}${shift}`;
}

function durationOf(duration: Duration, isWhole = true): string {
  const part = (operand: Duration): string => durationOf(operand, false);
  switch (duration.kind) {
    case 'seconds':
      return numberOf({
        ...duration,
        hasUnit: duration.hasUnit || (isWhole && Number.isInteger(duration.value * 1_000)),
      });
    case 'step':
    case 'range':
      return `${duration.kind}()`;
    case 'negate':
      return `-${durationOf(duration.operand, isWhole)}`;
    case 'parens':
      return `(${part(duration.operand)})`;
    case 'binary':
      return `${part(duration.left)} ${duration.operator} ${part(duration.right)}`;
    default:
      return `${duration.kind}(${part(duration.left)}, ${part(duration.right)})`;
  }
}

function headOf({ operator, grouping }: Aggregation): string {
  if (grouping === undefined || (grouping.keeps && grouping.labels.length === 0)) return operator;
  return `${operator} ${grouping.keeps ? 'by' : 'without'} ${listOf(grouping.labels)} `;
}

function operatorOf(node: Binary): string {
  const { returnsBool, matching, group } = node;
  const isShown =
    matching !== undefined && (matching.keeps || matching.labels.length > 0 || group !== undefined);
  const clause = isShown ? ` ${matching.keeps ? 'on' : 'ignoring'} ${listOf(matching.labels)}` : '';
  const side = group === undefined ? '' : ` group_${group.side} ${listOf(group.labels)}`;
  return `${operatorText(node)}${returnsBool ? ' bool' : ''}${clause}${side}`;
}

function listOf(labels: readonly string[]): string {
  return `(${labels.map(quoteName).join(', ')})`;
}
