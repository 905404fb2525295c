/**
 * Derives the queries of an alert's chart from its rule. A comparison returns a series only beyond the
 * threshold, so the chart shows its two sides instead. Both are restricted to the alert's series.
 */
import type { SyntaxNode } from '@lezer/common';
import { parser } from '@prometheus-io/lezer-promql';
import { promqlName, promqlString } from '@ringwatch/host-measures';
import type { Labels } from '../chart/prometheus-api.ts';
import { inferUnit, unitOfTemplates } from '../format/query-unit.ts';
import { unitOf, type Unit } from '../format/units.ts';
import { findMeasureChoice } from '../rules/measure-rule.ts';
import type { AlertRule } from './rules-api.ts';

export interface AlertQueries {
  /** The charted part of the rule's expression, as written, or the title of its measure. */
  readonly title: string;
  readonly value: string;
  /** Undefined unless the rule is a comparison. */
  readonly threshold: string | undefined;
  readonly unit: Unit;
}

type Pairs = readonly (readonly [name: string, value: string])[];

/** The labels that are still missing from some selector are collected in `unmatched`. */
interface Narrowing {
  readonly text: string;
  readonly unmatched: Set<string>;
}

const COMPARISONS = ['Eql', 'Neq', 'Gte', 'Gtr', 'Lte', 'Lss'];
const SCALAR_CALL = /^(?:scalar|time|pi)\b/;
/** Operations that create labels, or whose result for one series depends on the other series. */
const OPAQUE = /^(?:label_|absent|scalar|vector|info|topk|bottomk|limit|count_values|histogram_quantiles)/i;

export function alertQueries(
  rule: Pick<AlertRule, 'query' | 'labels' | 'annotations'>,
  labels: Labels,
): AlertQueries {
  const { query: text } = rule;
  const own = Object.entries(labels).filter(
    ([name]) => name !== 'alertname' && !Object.hasOwn(rule.labels, name),
  );
  const { topNode } = parser.parse(text);
  const [value, threshold] = sidesOf(topNode.getChild('Expr') ?? topNode, text);
  const title = text.slice(value.from, value.to);
  const choice = findMeasureChoice(title);
  const { summary = '', ...annotations } = rule.annotations;
  return {
    title: choice?.measure.title ?? title,
    value: restrict(value, text, own),
    threshold: threshold && restrict(threshold, text, own),
    unit:
      choice?.measure.unit ??
      unitOfTemplates([summary, ...Object.values(annotations)]) ??
      unitOfSide(value, title),
  };
}

function unitOfSide(side: SyntaxNode, source: string): Unit {
  if (side.name !== 'VectorSelector') return inferUnit(source) ?? 'number';
  const name = /^\w*/.exec(source)?.[0] ?? '';
  return name.endsWith('_total') ? 'number' : unitOf(name);
}

function sidesOf(node: SyntaxNode, text: string): readonly [value: SyntaxNode, threshold?: SyntaxNode] {
  const [left, right] = node.getChildren('Expr');
  if (node.name === 'ParenExpr' && left) return sidesOf(left, text);
  if (node.name !== 'BinaryExpr' || !left || !right) return [node];
  if (node.getChild('And') ?? node.getChild('Unless')) return sidesOf(left, text);
  if (!COMPARISONS.some((name) => node.getChild(name)) || node.getChild('BoolModifier')) return [node];
  if (isScalar(left, text)) return [right, left];
  // With `on` or `ignoring`, the alert's labels may differ from those of either side.
  return node.getChild('MatchingModifierClause') ? [node] : [left, right];
}

function isScalar(node: SyntaxNode, text: string): boolean {
  if (node.name === 'FunctionCall') return SCALAR_CALL.test(text.slice(node.from, node.to));
  if (!['ParenExpr', 'UnaryExpr', 'BinaryExpr'].includes(node.name)) {
    return node.name === 'NumberDurationLiteral';
  }
  return node.getChildren('Expr').every((operand) => isScalar(operand, text));
}

/** Adds the labels to the selectors, which is cheap, and filters the result by those that do not fit. */
function restrict(node: SyntaxNode, text: string, labels: Pairs): string {
  const unmatched = new Set<string>();
  const narrowed = narrow(node, labels, { text, unmatched });
  const rest = labels.filter(([name]) => unmatched.has(name));
  if (rest.length === 0) return narrowed;
  const series = rest.reduce(
    (inner, [name, value]) =>
      `label_replace(${inner}, ${promqlString(name)}, ${promqlString(value.split('$').join('$$'))}, "", "")`,
    'vector(1)',
  );
  return `(${narrowed}) and on (${rest.map(([name]) => promqlName(name)).join(', ')}) ${series}`;
}

function narrow(node: SyntaxNode, labels: Pairs, narrowing: Narrowing): string {
  const { text, unmatched } = narrowing;
  const source = text.slice(node.from, node.to);
  if (labels.length === 0 || isScalar(node, text)) return source;
  if (node.name === 'VectorSelector') return withMatchers(node, text, labels);
  const kept = labels.filter(([name]) => preserves(node, name, text));
  for (const pair of labels) if (!kept.includes(pair)) unmatched.add(pair[0]);
  let [result, at] = ['', node.from];
  for (let child = node.firstChild; child !== null; child = child.nextSibling) {
    result += text.slice(at, child.from) + narrow(child, kept, narrowing);
    at = child.to;
  }
  return result + text.slice(at, node.to);
}

/** Returns true if a series of the node's result depends only on operands with the same value of a label. */
function preserves(node: SyntaxNode, label: string, text: string): boolean {
  const isAggregate = node.name === 'AggregateExpr';
  if ((isAggregate || node.name === 'FunctionCall') && OPAQUE.test(text.slice(node.from, node.to))) {
    return false;
  }
  const clause = node.getChild(isAggregate ? 'AggregateModifier' : 'MatchingModifierClause');
  if (clause === null) return !isAggregate;
  const names = clause.getChild('GroupingLabels');
  if (names?.getChild('QuotedLabelName')) return false;
  const isListed = names?.getChildren('LabelName').some(({ from, to }) => text.slice(from, to) === label);
  return (isListed ?? false) === ((clause.getChild('By') ?? clause.getChild('On')) !== null);
}

function withMatchers(selector: SyntaxNode, text: string, labels: Pairs): string {
  const source = text.slice(selector.from, selector.to);
  const added = labels.map(([name, value]) => `${promqlName(name)}=${promqlString(value)}`).join(', ');
  const braces = selector.getChild('LabelMatchers');
  if (braces === null) return `${source}{${added}}`;
  const inside = braces.from + 1 - selector.from;
  return `${source.slice(0, inside)}${added}, ${source.slice(inside)}`;
}
