/** The type rules. The parser applies them to each node as it builds the node. */
import { ParseError } from '../errors.ts';
import { quote } from '../text.ts';
import {
  isComparison,
  isSetOperator,
  typeOf,
  type Aggregation,
  type Binary,
  type Call,
  type Expression,
  type ValueType,
} from './ast.ts';
import type { Signature } from './signatures.ts';

const TYPE_NAMES: Readonly<Record<ValueType, string>> = {
  scalar: 'scalar',
  string: 'string',
  vector: 'instant vector',
  matrix: 'range vector',
};

export function typeName(expression: Expression): string {
  return TYPE_NAMES[typeOf(expression)];
}

export function isNumeric(expression: Expression): boolean {
  const type = typeOf(expression);
  return type === 'scalar' || type === 'vector';
}

export function checkCall({ name, args, position }: Call, { args: types, least, most }: Signature): void {
  const context = `call to ${quote(name)}, got ${args.length}`;
  if (args.length < least || args.length > most) {
    const bound = least === most ? `${least}` : args.length < least ? `at least ${least}` : `at most ${most}`;
    throw new ParseError(position, `expected ${bound} argument(s) in ${context}`);
  }
  for (const [i, arg] of args.entries())
    expectType(arg, types[Math.min(i, types.length - 1)] as ValueType, `call to function ${quote(name)}`);
}

export function checkAggregation({ operator, parameter, operand }: Aggregation): void {
  expectType(operand, 'vector', 'aggregation expression');
  if (parameter !== undefined)
    expectType(parameter, operator === 'count_values' ? 'string' : 'scalar', 'aggregation parameter');
}

export function checkBinary({
  operator,
  trims,
  left,
  right,
  returnsBool,
  matching,
  group,
  position,
  type,
}: Binary): void {
  const fail = (message: string, at = position): never => {
    throw new ParseError(at, message);
  };
  if (returnsBool && (trims === true || !isComparison(operator)))
    fail('bool modifier can only be used on comparison operators');
  for (const side of [left, right])
    if (!isNumeric(side))
      fail('binary expression must contain only scalar and instant vector types', side.position);
  if (type === 'scalar' && trims === true)
    fail(`operator "${operator}/" not allowed between scalars: it trims native histograms`);
  if (type === 'scalar' && isComparison(operator) && !returnsBool)
    fail('comparisons between scalars must use BOOL modifier');
  const twice =
    matching?.keeps === true ? group?.labels.find((name) => matching.labels.includes(name)) : undefined;
  if (twice !== undefined) fail(`label ${quote(twice)} must not occur in ON and GROUP clause at once`);
  const hasScalar = typeOf(left) === 'scalar' || typeOf(right) === 'scalar';
  if (hasScalar && (matching?.labels.length ?? 0) > 0)
    fail('vector matching only allowed between instant vectors');
  if (!isSetOperator(operator)) return;
  if (hasScalar) fail(`set operator ${quote(operator)} not allowed in binary scalar expression`);
  if (group !== undefined) fail(`no grouping allowed for ${quote(operator)} operation`);
}

function expectType(expression: Expression, type: ValueType, context: string): void {
  if (typeOf(expression) === type) return;
  throw new ParseError(
    expression.position,
    `expected type ${TYPE_NAMES[type]} in ${context}, got ${typeName(expression)}`,
  );
}
