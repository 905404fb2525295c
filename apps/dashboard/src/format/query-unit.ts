/** Infers the unit of a query's values from its metric names, or from the templates of its rule. */
import type { SyntaxNode } from '@lezer/common';
import { parser } from '@prometheus-io/lezer-promql';
import { unitOf, type Unit } from './units.ts';

const RATES = /^(?:i?rate|deriv)$/;
/** The functions and aggregations whose result has the unit of their vector argument. */
const UNIT_KEEPING = [
  /^(?:sum|min|max|avg|last|quantile)(?:_over_time)?$/,
  /^(?:topk|bottomk|increase|i?delta|abs|clamp\w*|predict_linear|label_\w+)$/,
];
/** The functions whose result has the unit of a histogram's observations. */
const OBSERVATIONS = /^histogram_(?:quantile|avg|stddev)$/;
const RATE_UNITS: Partial<Record<Unit, Unit>> = { bytes: 'bytes-per-second', seconds: 'percent' };
const FILTERS = ['And', 'Unless', 'Eql', 'Neq', 'Gte', 'Gtr', 'Lte', 'Lss'];
/** A conversion to percent, kilobytes or milliseconds, or a metric that is not in a base unit. */
const SCALED = [
  /[*/]\s*(?:8|60|3600|86400|1024|10{2,}|1e\d+)(?![\w.])/,
  /(?<![\w.])10{2,}\s*[*-]/,
  /_(?:(?:milli|micro|nano)seconds|ms|minutes|hours|days)(?![a-z])/,
  /_(?:percent|percentage|(?:kilo|mega|giga)bytes|[kmg]b|bits)(?![a-z])/i,
];
/** The text after the action tells bytes from bytes per second. */
const HUMANIZED =
  /(?:\$value|\.Value)\s*\|\s*(humanize\w*)\s*-?\}\}(\S*)|(humanize\w*)\s+(?:\$value|\.Value)/;
const HUMANIZED_UNITS: Readonly<Record<string, Unit>> = {
  humanizePercentage: 'percent',
  humanizeDuration: 'seconds',
  humanize1024: 'bytes',
};

/** Returns undefined unless the names and operators determine the unit. */
export function inferUnit(query: string): Unit | undefined {
  const root = parser.parse(query).topNode.getChild('Expr');
  const unit = root === null ? undefined : unitOfNode(root, query);
  // A name such as `response_time_seconds` looks like a Unix time.
  return unit === 'instant' ? undefined : unit;
}

/** Returns true if the query seems to return another unit than bytes, seconds or a ratio. */
export function isScaled(query: string): boolean {
  return SCALED.some((pattern) => pattern.test(query));
}

/** Returns the unit in which the first of the templates that formats `$value` prints it. */
export function unitOfTemplates(templates: readonly string[]): Unit | undefined {
  const [, piped, after = '', called] = HUMANIZED.exec(templates.join('\n')) ?? [];
  const unit = HUMANIZED_UNITS[piped ?? called ?? ''];
  if (after.includes('/s')) return unit === 'bytes' ? 'bytes-per-second' : (unit ?? 'per-second');
  return after.startsWith('°C') ? 'celsius' : unit;
}

function unitOfNode(node: SyntaxNode, text: string): Unit | undefined {
  switch (node.name) {
    case 'VectorSelector':
      return unitOfName(leadingName(node, text));
    case 'FunctionCall':
    case 'AggregateExpr':
      return unitOfCall(node, text);
    case 'BinaryExpr':
      return unitOfOperation(node, text);
    default: {
      const inner = node.getChild('Expr');
      return inner === null ? undefined : unitOfNode(inner, text);
    }
  }
}

function leadingName({ from, to }: SyntaxNode, text: string): string {
  return /^[\w:]*/.exec(text.slice(from, to))?.[0] ?? '';
}

function firstMetric(node: SyntaxNode, text: string): string {
  const cursor = node.cursor();
  while (cursor.name !== 'VectorSelector') {
    if (!cursor.next() || cursor.from >= node.to) return '';
  }
  return leadingName(cursor.node, text);
}

function unitOfName(name: string): Unit | undefined {
  const unit = unitOf(name.replace(/_total$/, ''));
  return unit === 'number' ? undefined : unit;
}

function unitOfCall(node: SyntaxNode, text: string): Unit | undefined {
  const name = leadingName(node, text);
  if (name === 'time') return 'instant';
  const operands = node.getChild('FunctionCallBody')?.getChildren('Expr') ?? [];
  const vector = operands.find((operand) => operand.name !== 'NumberDurationLiteral');
  if (vector === undefined) return undefined;
  if (OBSERVATIONS.test(name)) return unitOfName(firstMetric(vector, text).replace(/_bucket$/, ''));
  const unit = unitOfNode(vector, text);
  if (!RATES.test(name)) return UNIT_KEEPING.some((pattern) => pattern.test(name)) ? unit : undefined;
  if (unit !== undefined) return RATE_UNITS[unit];
  return leadingName(vector, text).endsWith('_total') ? 'per-second' : undefined;
}

function unitOfOperation(node: SyntaxNode, text: string): Unit | undefined {
  const [left, right] = node.getChildren('Expr');
  if (left === undefined || right === undefined || node.getChild('BoolModifier')) return undefined;
  const has = (...operators: string[]): boolean => operators.some((name) => node.getChild(name));
  const leftUnit = unitOfNode(left, text);
  if (has(...FILTERS)) return leftUnit;
  const rightUnit = unitOfNode(right, text);
  if (has('Sub') && rightUnit === 'percent' && text.slice(left.from, left.to) === '1') return 'percent';
  if (leftUnit === undefined || leftUnit !== rightUnit) return undefined;
  if (has('Div')) return 'percent';
  if (has('Sub') && leftUnit === 'instant') return 'seconds';
  return has('Add', 'Sub', 'Or') ? leftUnit : undefined;
}
