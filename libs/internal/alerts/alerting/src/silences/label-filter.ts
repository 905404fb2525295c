/** The label matchers of silences and receivers: `severity=critical, instance=~"web-.*"`. */
import { Fault } from '@ringwatch/kernel';
import { compileMatcher, type Matcher, type MatchType } from '@ringwatch/promql';
import { compileRegex, needsRegex, type RegexBudget } from '@ringwatch/promql/internal';
import type { AlertLabels } from '../rule.ts';

export interface LabelTest extends Matcher {
  readonly accepts: (value: string) => boolean;
  /** False if the test only compares strings. */
  readonly isRegex: boolean;
}

const TEXT_LENGTH_MAX = 4_096;
const MATCHERS_MAX = 64;
/** Bounds the work per character of a label value, because a match cannot be interrupted. */
const REGEX_INSTRUCTIONS_MAX = 500;

const QUOTED = String.raw`"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'`;
const BARE_NAME = String.raw`[\p{L}\p{N}_.:/-]+`;
const BARE_VALUE = String.raw`[^\s,"'=~\u2018-\u201f][^\s,"']*`;
const MATCHER = new RegExp(
  String.raw`^(${QUOTED}|${BARE_NAME})\s*(=~|!~|!=|=)\s*(${QUOTED}|${BARE_VALUE})(?:[\s,]+|$)`,
  'su',
);

export class LabelFilter {
  /** Never empty. */
  readonly tests: readonly LabelTest[];

  /**
   * @param budget for new matchers. Stored silences must compile without it.
   * @throws {Fault} `invalid_argument`, reason `matchers_invalid`.
   */
  constructor(text: string, budget?: RegexBudget) {
    this.tests = parseMatchers(text).map((matcher) => compileTest(matcher, budget));
  }

  matches(labels: AlertLabels): boolean {
    return this.tests.every(({ name, accepts }) => accepts(labelOf(labels, name)));
  }
}

/** An absent label has the empty value. */
export function labelOf(labels: AlertLabels, name: string): string {
  return Object.hasOwn(labels, name) ? (labels[name] as string) : '';
}

function parseMatchers(text: string): Matcher[] {
  if (text.length > TEXT_LENGTH_MAX)
    throw invalid(`they have ${text.length} characters, and the limit is ${TEXT_LENGTH_MAX}`);
  const matchers: Matcher[] = [];
  let rest = text
    .trim()
    .replace(/^\{(.*)\}$/s, '$1')
    .trim();
  do {
    const match = MATCHER.exec(rest);
    if (match === null) {
      const found = JSON.stringify(rest.slice(0, 40));
      throw invalid(`expected NAME="VALUE" at ${found}; use straight quotes and one of =, !=, =~ and !~`);
    }
    const [whole, name = '', type, value = ''] = match;
    matchers.push({ name: unquote(name), type: type as MatchType, value: unquote(value) });
    rest = rest.slice(whole.length);
  } while (rest !== '');
  if (matchers.length > MATCHERS_MAX)
    throw invalid(`there are ${matchers.length}, and the limit is ${MATCHERS_MAX}`);
  return matchers;
}

/** Resolves the escapes of JSON. Any other backslash stays, so that `"\d+"` is a regular expression. */
function unquote(text: string): string {
  if (!/^["']/.test(text)) return text;
  const resolve = (escape: string): string =>
    escape === "\\'" ? "'" : (JSON.parse(`"${escape}"`) as string);
  return text.slice(1, -1).replaceAll(/\\(?:["'\\fnrt]|u[\da-fA-F]{4})/g, resolve);
}

function compileTest(matcher: Matcher, budget: RegexBudget | undefined): LabelTest {
  const isRegex = needsRegex(matcher);
  const subject = `the regular expression of ${JSON.stringify(matcher.name)}`;
  let size = 0;
  try {
    if (isRegex) budget?.charge(matcher.value);
    if (isRegex) size = compileRegex(matcher.value).programSize();
  } catch (error) {
    throw invalid(`${subject}: ${(error as Fault).detail}`);
  }
  if (size > REGEX_INSTRUCTIONS_MAX)
    throw invalid(`${subject} has ${size} instructions (limit ${REGEX_INSTRUCTIONS_MAX}); shorten it`);
  return { ...matcher, accepts: compileMatcher(matcher), isRegex };
}

function invalid(problem: string): Fault {
  return new Fault('invalid_argument', `invalid matchers: ${problem}`, { reason: 'matchers_invalid' });
}
