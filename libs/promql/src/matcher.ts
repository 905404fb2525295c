/** Label matchers. Regular expressions run on re2js: they have RE2's syntax and take linear time. */
import { Fault } from '@ringwatch/kernel';
import { RE2JS } from 're2js';

export type MatchType = '=' | '!=' | '=~' | '!~';

/** Plain data, so that it can be sent to another thread or process. */
export interface Matcher {
  readonly name: string;
  readonly type: MatchType;
  readonly value: string;
}

/** The label that holds the metric name. */
export const METRIC_NAME = '__name__';

/** The length of a pattern that has to be compiled. A list of literal values has no limit of its own. */
const REGEX_LENGTH_MAX = 16_384;
/** For a matcher whose program grows only with its length, such as a dashboard's list with a suffix. */
const FLAT_REGEX_LENGTH_MAX = 65_536;
/** Counted repetitions and Unicode classes, which compile to far more than their length. */
const EXPANSION = /\{|\\p/gi;
const FLAT_EXPANSIONS_MAX = 16;
/** Alternatives without special characters, which is how dashboards send a list of values. */
const LITERALS = /^(?:[^\\.+*?()[\]{}^$]|\\[\\.+*?()[\]{}^$-])*$/;
const PREFIX = /^[\w:/-]*\.\*$/;
/** This alternative keeps re2js from optimizing an anchored pattern, which can take cubic time. */
const UNANCHORED = 'x|';
const SPECIAL = /[\\.+*?()[\]{}^$]/g;

/**
 * Returns the test of a label's value. An absent label has the value `''`. A regular expression is anchored
 * at both ends, and `.` matches a newline.
 * @throws {Fault} `invalid_argument` for an invalid regular expression.
 */
export function compileMatcher({ type, value }: Matcher): (labelValue: string) => boolean {
  if (type === '=') return (labelValue) => labelValue === value;
  if (type === '!=') return (labelValue) => labelValue !== value;
  const matches = compilePattern(value);
  return type === '=~' ? matches : (labelValue) => !matches(labelValue);
}

/** The values that a matcher accepts, if they are a finite list; otherwise undefined. */
export function acceptedValues({ type, value }: Matcher): readonly string[] | undefined {
  if (type === '=') return [value];
  return type === '=~' ? literalsOf(value) : undefined;
}

/** False if a matcher only compares strings. */
export function needsRegex({ type, value }: Matcher): boolean {
  const isPlain = type === '=' || type === '!=' || value === '.+';
  return !isPlain && !PREFIX.test(value) && literalsOf(value) === undefined;
}

/** A matcher that needs no regular expression, and rejects those of the values that have no `|`. */
export function excludingMatcher(name: string, values: readonly string[]): Matcher | undefined {
  const literals = values
    .filter((value) => !value.includes('|'))
    .map((value) => value.replaceAll(SPECIAL, '\\$&'));
  return literals.length === 0 ? undefined : { name, type: '!~', value: literals.join('|') };
}

function literalsOf(pattern: string): string[] | undefined {
  const inner = pattern.startsWith('(') && pattern.endsWith(')') ? pattern.slice(1, -1) : pattern;
  return LITERALS.test(inner) ? inner.split('|').map((part) => part.replaceAll(/\\(.)/g, '$1')) : undefined;
}

function compilePattern(pattern: string): (text: string) => boolean {
  if (PREFIX.test(pattern)) {
    const prefix = pattern.slice(0, -2);
    return (text) => text.startsWith(prefix);
  }
  if (pattern === '.+') return (text) => text !== '';
  const literals = literalsOf(pattern);
  if (literals !== undefined) {
    const accepted = new Set(literals);
    return (text) => accepted.has(text);
  }
  const compiled = compileWithin(pattern, isFlat(pattern) ? FLAT_REGEX_LENGTH_MAX : REGEX_LENGTH_MAX);
  return (text) => compiled.matches(text);
}

/** @throws {Fault} `invalid_argument` for an invalid or too long pattern. */
export function compileRegex(pattern: string): RE2JS {
  return compileWithin(pattern, REGEX_LENGTH_MAX);
}

/**
 * Validates a pattern, and returns whether it matches the empty text.
 * @throws {Fault} as {@link compileMatcher}.
 */
export function probeRegex(pattern: string): boolean {
  const lengthMax = isFlat(pattern) ? FLAT_REGEX_LENGTH_MAX : REGEX_LENGTH_MAX;
  try {
    return compileWithin(UNANCHORED + pattern, UNANCHORED.length + lengthMax).matches('');
  } catch {
    // The error must quote the original pattern.
    return compileWithin(pattern, lengthMax).matches('');
  }
}

/** Whether a matcher accepts an absent label. @throws {Fault} as {@link compileMatcher}. */
export function acceptsAbsent(matcher: Matcher): boolean {
  if (!needsRegex(matcher)) return compileMatcher(matcher)('');
  return probeRegex(matcher.value) === (matcher.type === '=~');
}

function isFlat(pattern: string): boolean {
  const expansions = pattern.match(EXPANSION) ?? [];
  return expansions.length <= FLAT_EXPANSIONS_MAX && !/(?:\)|\\E)\{/.test(pattern);
}

function compileWithin(pattern: string, lengthMax: number): RE2JS {
  try {
    if (pattern.length > lengthMax)
      throw new Error(
        `the regular expression has ${pattern.length} characters, and the limit is ${lengthMax}`,
      );
    return RE2JS.compile(pattern, RE2JS.DOTALL);
  } catch (cause) {
    throw new Fault('invalid_argument', (cause as Error).message, { reason: 'regex_invalid', cause });
  }
}
