/** Parses series selectors, and the ranges and time modifiers that may follow an expression. */
import { toFault } from '@ringwatch/kernel';
import { ParseError } from '../errors.ts';
import { METRIC_NAME, type Matcher, type MatchType } from '../matcher.ts';
import { quote } from '../text.ts';
import {
  typeOf,
  type Duration,
  type Expression,
  type Position,
  type Selector,
  type TimeModifiers,
} from './ast.ts';
import { durationSeconds, parseDurationExpression, parseOffset } from './durations.ts';
import { LABEL_NAME, type Scanner } from './scanner.ts';
import { typeName } from './type-check.ts';

/** About 292 years, as in Prometheus. */
export const DURATION_SECONDS_MAX = 2 ** 63 / 1e9;
const AT_SECONDS_MAX = 2 ** 53 / 1_000;

/** Parses the rest of a selector, after its metric name if it has one. */
export function parseSelectorBody(scanner: Scanner, position: Position, name: string | undefined): Selector {
  const matchers: Matcher[] = [];
  let needsValue = name !== undefined;
  for (let isOpen = scanner.accept('{'); isOpen && !scanner.accept('}');) {
    const at = scanner.position();
    const matcher = parseMatcher(scanner);
    if (name !== undefined && matcher.name === METRIC_NAME)
      throw new ParseError(
        position,
        `metric name must not be set twice: ${quote(name)} or ${quote(matcher.value)}`,
      );
    try {
      needsValue = !scanner.checkMatcher(matcher) || needsValue;
    } catch (error) {
      throw new ParseError(at, toFault(error).detail);
    }
    matchers.push(matcher);
    if (scanner.accept(',')) continue;
    if (!scanner.accept('}')) throw scanner.unexpected('label matching', '"," or "}"');
    isOpen = false;
  }
  if (!needsValue)
    throw new ParseError(position, 'vector selector must contain at least one non-empty matcher');
  if (name !== undefined) matchers.push({ name: METRIC_NAME, type: '=', value: name });
  return { kind: 'selector', position, name, matchers };
}

function parseMatcher(scanner: Scanner): Matcher {
  const quoted = scanner.readString();
  const name = quoted ?? scanner.read(LABEL_NAME);
  if (name === undefined) throw scanner.unexpected('label matching', 'a label name or "}"');
  const type = scanner.read(/=~|!~|!=|=/y) as MatchType | undefined;
  if (type === undefined && quoted !== undefined) return { name: METRIC_NAME, type: '=', value: quoted };
  if (type === undefined) throw scanner.unexpected('label matching', 'a label matching operator');
  const value = scanner.readString();
  if (value === undefined) throw scanner.unexpected('label matching', 'a string');
  return { name, type, value };
}

/** Parses `[range]`, `[range:step]`, `offset` or `@` after `operand`. @returns undefined if none follows. */
export function parseSuffix(scanner: Scanner, operand: Expression): Expression | undefined {
  const at = scanner.position();
  if (scanner.accept('[')) return parseRange(scanner, operand, at);
  if (scanner.acceptKeyword('offset'))
    return modify(operand, at, 'offset', checked(parseOffset(scanner), at, false));
  if (scanner.accept('@')) return modify(operand, at, 'at', parseAt(scanner));
  const extension = scanner.acceptKeyword('anchored', 'smoothed');
  if (extension === undefined) return undefined;
  throw new ParseError(
    at,
    `the ${extension} modifier is experimental in Prometheus, and not supported`,
    'promql_experimental',
  );
}

function parseRange(scanner: Scanner, operand: Expression, at: Position): Expression {
  const { position } = operand;
  const range = checked(parseDurationExpression(scanner), at, true);
  if (scanner.accept(':')) {
    const step =
      scanner.peek(/]/y) === undefined ? checked(parseDurationExpression(scanner), at, true) : undefined;
    scanner.expect(']', 'subquery selector');
    if (typeOf(operand) !== 'vector')
      throw new ParseError(
        position,
        `subquery is only allowed on instant vector, got ${typeName(operand)} instead`,
      );
    return { kind: 'subquery', position, operand, range, step };
  }
  if (!scanner.accept(']')) throw scanner.unexpected('subquery or range', '":" or "]"');
  if (operand.kind !== 'selector') throw new ParseError(at, 'ranges only allowed for vector selectors');
  if (operand.offset !== undefined) throw new ParseError(at, 'no offset modifiers allowed before range');
  if (operand.at !== undefined) throw new ParseError(at, 'no @ modifiers allowed before range');
  return { kind: 'range', position, selector: operand, range };
}

function parseAt(scanner: Scanner): TimeModifiers['at'] {
  const position = scanner.position();
  const bound = scanner.acceptKeyword('start', 'end');
  if (bound !== undefined) {
    for (const token of '()') scanner.expect(token, '@');
    return bound;
  }
  const sign = scanner.read(/[+-]/y) === '-' ? -1 : 1;
  const seconds = scanner.readNumber()?.value;
  if (seconds === undefined) throw scanner.unexpected('@', 'a timestamp, start() or end()');
  if (seconds > AT_SECONDS_MAX)
    throw new ParseError(position, `timestamp out of bounds for @ modifier: ${seconds}`);
  return sign * Math.round(seconds * 1_000);
}

function modify<K extends keyof TimeModifiers>(
  operand: Expression,
  at: Position,
  key: K,
  value: TimeModifiers[K],
): Expression {
  const name = key === 'at' ? '@' : key;
  if (operand.kind !== 'selector' && operand.kind !== 'range' && operand.kind !== 'subquery')
    throw new ParseError(
      at,
      `${name} modifier must be preceded by an instant or range vector selector, or a subquery`,
    );
  if (operand[key] !== undefined) throw new ParseError(at, `${name} may not be set multiple times`);
  return { ...operand, [key]: value };
}

/** A duration that depends on the query is NaN here, and is checked when the query runs. */
function checked(duration: Duration, at: Position, mustBePositive: boolean): Duration {
  const seconds = durationSeconds(duration, { step: Number.NaN, range: Number.NaN });
  if (Math.abs(seconds) > DURATION_SECONDS_MAX) throw new ParseError(at, 'duration out of range');
  if (mustBePositive && seconds <= 0) throw new ParseError(at, 'duration must be greater than 0');
  return duration;
}
