/** Duration expressions: the arithmetic that is allowed in ranges, steps and offsets. */
import type { Duration } from './ast.ts';
import type { Scanner } from './scanner.ts';

type Operator = Extract<Duration, { kind: 'binary' }>['operator'];

const PRECEDENCE: Readonly<Record<Operator, number>> = { '+': 1, '-': 1, '*': 2, '/': 2, '%': 2, '^': 3 };
const FUNCTION = /(?:step|range|min_of|max_of|min|max)(?=\s*\()/iy;
const CONTEXT = 'duration expression';

export function parseDurationExpression(scanner: Scanner, least = 1): Duration {
  return scanner.nested(() => {
    const sign = scanner.read(/[+-]/y);
    const first =
      sign === undefined ? parseDurationOperand(scanner) : parseDurationExpression(scanner, PRECEDENCE['^']);
    return parseOperators(scanner, sign === '-' ? { kind: 'negate', operand: first } : first, least);
  });
}

/**
 * The argument of `offset`. An operator after it applies to the selector, so arithmetic needs parentheses.
 */
export function parseOffset(scanner: Scanner): Duration {
  const sign = scanner.read(/[+-]/y);
  const operand = parseDurationOperand(scanner);
  return sign === '-' ? { kind: 'negate', operand } : operand;
}

function parseOperators(scanner: Scanner, left: Duration, least: number): Duration {
  const operator = scanner.peek(/[-+*/%^]/y) as Operator | undefined;
  if (operator === undefined || PRECEDENCE[operator] < least) return left;
  scanner.accept(operator);
  const right = parseDurationExpression(scanner, PRECEDENCE[operator] + (operator === '^' ? 0 : 1));
  return scanner.nested(() => parseOperators(scanner, { kind: 'binary', operator, left, right }, least));
}

function parseDurationOperand(scanner: Scanner): Duration {
  const number = scanner.readNumber();
  if (number !== undefined) return { kind: 'seconds', ...number };
  const name = scanner.read(FUNCTION)?.toLowerCase();
  if (!scanner.accept('(')) throw scanner.unexpected(CONTEXT, 'a number or a duration');
  let duration: Duration;
  if (name === undefined) duration = { kind: 'parens', operand: parseDurationExpression(scanner) };
  else if (name === 'step' || name === 'range') duration = { kind: name };
  else {
    const left = parseDurationExpression(scanner);
    scanner.expect(',', CONTEXT);
    duration = {
      kind: name.startsWith('min') ? 'min_of' : 'max_of',
      left,
      right: parseDurationExpression(scanner),
    };
  }
  scanner.expect(')', CONTEXT);
  return duration;
}

/** The value of a duration in seconds. It is NaN or infinite after a division by zero. */
export function durationSeconds(
  duration: Duration,
  query: { readonly step: number; readonly range: number },
): number {
  switch (duration.kind) {
    case 'seconds':
      return duration.value;
    case 'step':
    case 'range':
      return query[duration.kind];
    case 'parens':
    case 'negate':
      return (duration.kind === 'negate' ? -1 : 1) * durationSeconds(duration.operand, query);
    default: {
      const [a, b] = [durationSeconds(duration.left, query), durationSeconds(duration.right, query)];
      if (duration.kind !== 'binary') return duration.kind === 'min_of' ? Math.min(a, b) : Math.max(a, b);
      return { '+': a + b, '-': a - b, '*': a * b, '/': a / b, '%': a % b, '^': a ** b }[duration.operator];
    }
  }
}
