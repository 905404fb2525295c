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
/** Alternatives without special characters, which is how dashboards send a list of values. */
const LITERALS = /^(?:[^\\.+*?()[\]{}^$]|\\[\\.+*?()[\]{}^$-])*$/;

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

/** The number of RE2 instructions that a matcher may run per character; 0 if it needs no RE2. */
export function programSizeOf({ type, value }: Matcher): number {
  const isPlain = type === '=' || type === '!=' || value === '.*' || value === '.+';
  return isPlain || literalsOf(value) !== undefined ? 0 : compileRegex(value).programSize();
}

function literalsOf(pattern: string): string[] | undefined {
  const inner = pattern.startsWith('(') && pattern.endsWith(')') ? pattern.slice(1, -1) : pattern;
  return LITERALS.test(inner) ? inner.split('|').map((part) => part.replaceAll(/\\(.)/g, '$1')) : undefined;
}

function compilePattern(pattern: string): (text: string) => boolean {
  if (pattern === '.*') return () => true;
  if (pattern === '.+') return (text) => text !== '';
  const literals = literalsOf(pattern);
  if (literals !== undefined) {
    const accepted = new Set(literals);
    return (text) => accepted.has(text);
  }
  const compiled = compileRegex(pattern);
  return (text) => compiled.matches(text);
}

/** @throws {Fault} `invalid_argument` for an invalid or too long pattern. */
export function compileRegex(pattern: string): RE2JS {
  try {
    if (pattern.length > REGEX_LENGTH_MAX)
      throw new Error(
        `the regular expression has ${pattern.length} characters, and the limit is ${REGEX_LENGTH_MAX}`,
      );
    return RE2JS.compile(pattern, RE2JS.DOTALL);
  } catch (cause) {
    throw new Fault('invalid_argument', (cause as Error).message, { reason: 'regex_invalid', cause });
  }
}
