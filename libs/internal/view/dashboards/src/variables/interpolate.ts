/**
 * Replaces `$name`, `${name}` and `[[name]]` with the values of variables.
 *
 * Values come from labels and from links, so a value never changes the structure of an expression:
 * 1. In a string it is escaped, and after `=~` or `!~` it also matches literally, unless its format is
 *    `pipe` or `raw`.
 * 2. Outside a string it must be a name, a number or a duration, unless the document itself lists it.
 */
import { literalPattern } from '@ringwatch/host-measures';
import { Fault } from '@ringwatch/kernel';
import { quote } from '@ringwatch/promql/internal/notation';

export interface VariableOption {
  readonly value: string;
  readonly text?: string | undefined;
}

/** The current value of a variable. */
export interface Selection {
  readonly options: readonly VariableOption[];
  readonly isAll?: boolean;
  readonly allValue?: string | undefined;
  readonly isRegex?: boolean | undefined;
  /** The document lists the values, so they are as trusted as its expressions. */
  readonly isAuthored?: boolean;
  /** The duration that the selected option `$__auto` stands for. */
  readonly autoInterval?: string;
}

export type Scope = ReadonlyMap<string, Selection>;

const REFERENCE = /\$(\w+)|\$\{(\w+)(?::([\w:-]+))?\}|\[\[(\w+)(?::(\w+))?\]\]/g;
/** A comment, a string with the operator before it, or other text. An unclosed string ends the expression. */
const TOKEN =
  /#.*|(?:(=~|!~|!=|=)(?:\s|#.*\n)*)?("(?:[^"\\]|\\[^])*"?|'(?:[^'\\]|\\[^])*'?|`[^`]*`?)|[^#"'`=!]+|[=!]/g;
const BARE_VALUE = /^(?:[\w:.]*|-[\d.]+)$/;
const REGEX_OPERATORS: Readonly<Record<string, string>> = { '=': '=~', '!=': '!~' };
const SEPARATORS: ReadonlyMap<string | undefined, string> = new Map([
  ['csv', ','],
  ['raw', ','],
  ['pipe', '|'],
]);
const QUOTES: ReadonlyMap<string | undefined, string> = new Map([
  ['doublequote', '"'],
  ['singlequote', "'"],
]);
const OPTION_CHARACTERS_MAX = 20_000;

/** Returns the names that `text` refers to. */
export function referencesOf(text: string): string[] {
  return Array.from(text.matchAll(REFERENCE), (match) => match[1] ?? match[2] ?? match[4] ?? '');
}

/** Returns the first reference whose format has no effect, such as `${name:lucene}`. */
export function unknownFormat(text: string): string | undefined {
  const known = [undefined, 'regex', 'text', ...SEPARATORS.keys(), ...QUOTES.keys()];
  return [...text.matchAll(REFERENCE)].find((match) => !known.includes(match[3] ?? match[5]))?.[0];
}

type Write = (selection: Selection, name: string, format: string | undefined) => string;

/** An unknown name stays as it is, because `label_replace` also uses the dollar sign. */
function replaceReferences(text: string, scope: Scope, write: Write): string {
  return text.replaceAll(REFERENCE, (whole, ...groups: (string | undefined)[]) => {
    const name = groups[0] ?? groups[1] ?? groups[3] ?? '';
    const selection = scope.get(name);
    return selection === undefined ? whole : write(selection, name, groups[2] ?? groups[4]);
  });
}

/** Interpolates a title or another text that is only displayed. */
export function interpolateText(text: string, scope: Scope): string {
  return replaceReferences(
    text,
    scope,
    (selection, _name, format) =>
      selection.autoInterval ?? formatValues(selection, format) ?? displayText(selection),
  );
}

export function interpolatePattern(pattern: string, scope: Scope): string {
  return replaceReferences(
    pattern,
    scope,
    (selection, _name, format) => allValueOf(selection) ?? formatPattern(selection, format),
  );
}

/** Interpolates an option of a list. @throws {Fault} `invalid_argument` if it becomes too long. */
export function interpolateOption(option: string, scope: Scope): string {
  let characters = option.length;
  return replaceReferences(option, scope, (selection, name, format) => {
    const plain = selection.options.length > 1 ? alternativesOf(selection) : valuesOf(selection).join('');
    const text = selection.autoInterval ?? allValueOf(selection) ?? formatValues(selection, format) ?? plain;
    characters += text.length;
    if (characters <= OPTION_CHARACTERS_MAX) return text;
    const detail = `cannot insert $${name} into an option: the limit is ${OPTION_CHARACTERS_MAX} characters`;
    throw new Fault('invalid_argument', `${detail}; select fewer values`);
  });
}

/** @throws {Fault} `invalid_argument` if a value is not allowed in its place. */
export function interpolateQuery(expr: string, scope: Scope): string {
  return expr.replaceAll(TOKEN, (token, operator: string | undefined, literal: string | undefined) => {
    if (token.startsWith('#') || !referencesOf(token).some((name) => scope.has(name))) return token;
    if (literal === undefined) return replaceReferences(token, scope, writeBare);
    // A raw string cannot contain a backtick.
    const escapable = literal.startsWith('`') ? quote(literal.slice(1, -1)) : literal;
    return interpolateString(operator ?? '', escapable, scope);
  });
}

function interpolateString(given: string, literal: string, scope: Scope): string {
  // `label="$name"` could never match several values, so it becomes a regular expression.
  const rest = replaceReferences(literal, scope, (selection) => (isPlural(selection) ? '' : '?'));
  const operator = rest.length === 2 ? (REGEX_OPERATORS[given] ?? given) : given;
  const write: Write = (selection, _name, format) => {
    const formatted = formatValues(selection, format);
    const isPattern =
      operator.endsWith('~') || format === 'regex' || (isPlural(selection) && formatted === undefined);
    const text = isPattern ? formatPattern(selection, format) : (formatted ?? valuesOf(selection).join(','));
    // Grafana inserts these formats unchanged, so the author of a list has already doubled its backslashes.
    const unescaped = selection.isAuthored && isVerbatim(format) ? text.replaceAll('\\\\', '\\') : text;
    const escaped = escapeString(unescaped, literal.charAt(0));
    return format === 'text' ? escaped : (allValueOf(selection) ?? escaped);
  };
  // A backslash before a reference must not combine with the value's first character.
  const parts = literal.split(/(\\[^])/);
  return operator + parts.map((part) => replaceReferences(part, scope, write)).join('');
}

function escapeString(text: string, mark: string): string {
  const escaped = quote(text).slice(1, -1);
  return mark === '"' ? escaped : escaped.replaceAll('\\"', '"').replaceAll("'", "\\'");
}

function valuesOf({ options }: Selection): string[] {
  return options.map(({ value }) => value);
}

function displayText({ isAll, options }: Selection): string {
  return isAll ? 'All' : options.map((option) => option.text ?? option.value).join(' + ');
}

function isVerbatim(format: string | undefined): boolean {
  return format === 'pipe' || format === 'raw';
}

/** Returns undefined if the format leaves the notation to the place of the reference. */
function formatValues(selection: Selection, format: string | undefined): string | undefined {
  if (format === 'text') return displayText(selection);
  const values = valuesOf(selection);
  const mark = QUOTES.get(format);
  if (mark !== undefined) return values.map((value) => mark + escapeString(value, mark) + mark).join(',');
  return SEPARATORS.has(format) ? values.join(SEPARATORS.get(format)) : undefined;
}

function formatPattern(selection: Selection, format: string | undefined): string {
  if (format === 'text') return literalPattern(displayText(selection));
  return alternativesOf({ ...selection, isRegex: selection.isRegex || isVerbatim(format) });
}

export function isSafeOutsideQuotes({ isAuthored = false, options }: Selection): boolean {
  return (
    isAuthored || options.every(({ value, text = '' }) => BARE_VALUE.test(value) && BARE_VALUE.test(text))
  );
}

function writeBare(selection: Selection, name: string, format: string | undefined): string {
  const allValue = allValueOf(selection);
  if (allValue !== undefined) return allValue;
  if (QUOTES.has(format)) return formatValues(selection, format) ?? '';
  const values = format === 'text' ? [displayText(selection)] : valuesOf(selection);
  const refused = selection.isAuthored ? undefined : values.find((value) => !BARE_VALUE.test(value));
  if (refused === undefined) return values.join(',');
  const detail = `cannot insert ${quote(refused.slice(0, 100))} for $${name}`;
  throw new Fault(
    'invalid_argument',
    `${detail}: outside quotes, a value must be a name, a number or a duration`,
  );
}

function allValueOf({ isAll, allValue }: Selection): string | undefined {
  return isAll ? allValue : undefined;
}

function isPlural({ isAll = false, options }: Selection): boolean {
  return isAll || options.length > 1;
}

function alternativesOf({ options, isRegex }: Selection): string {
  const patterns = options.map(({ value }) => (isRegex ? value : literalPattern(value)));
  return patterns.length > 1 ? `(${patterns.join('|')})` : patterns.join('');
}

/** Returns the first name in `expr` that is neither a variable nor a group of a pattern. */
export function undefinedVariable(expr: string, variables: Pick<Scope, 'has'>): string | undefined {
  // `label_replace` refers to its groups in the same notation.
  const groups = new Set(expr.match(/(?<=<)\w+(?=>)/g));
  return referencesOf(expr.replaceAll(/^[ \t]*#.*/gm, '')).find(
    (name) => !variables.has(name) && !/^\d/.test(name) && !groups.has(name),
  );
}
