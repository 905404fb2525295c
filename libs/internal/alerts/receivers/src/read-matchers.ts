/**
 * Reads the matchers of a receivers file. Like Alertmanager, it falls back to the classic syntax, in which an
 * unquoted value extends to the next comma. Silences accept only the strict syntax.
 */
import { LabelFilter } from '@ringwatch/alerting';

/** The text between commas outside double quotes. */
const ITEM = /(?:"(?:[^"\\]|\\.)*"?|\\[^,]|[^,])+/gs;
const MATCHER = /^([^\s{}!=~,\\"'`\u2018-\u201f\p{Cf}]+)\s*(=~|!~|!=|=)\s*(.*)$/su;
const QUOTED_VALUE = /^".*"$/s;
/** A value that starts with an operator or a curly quote is a typing error, which would match nothing. */
const UNQUOTED_VALUE = /^(?!['=~\u2018-\u201f])(?:[^"\\]|\\.|\\$)*$/s;

/** @throws {Fault} `invalid_argument`, reason `matchers_invalid`. */
export function readMatchers(texts: readonly string[]): LabelFilter {
  const toValid = (text: string): string => (tryFilter(text) === undefined ? quoteValues(text) : text);
  return tryFilter(texts.join(', ')) ?? new LabelFilter(texts.map(removeBraces).map(toValid).join(', '));
}

/** False for `{}`. An empty text stays an error, because it is usually an unset variable. */
export function hasMatchers(text: string): boolean {
  return !/^\{\s*\}$/.test(text);
}

export function removeBraces(text: string): string {
  return text.replace(/^\{(.*)\}$/s, '$1');
}

function tryFilter(text: string): LabelFilter | undefined {
  try {
    return new LabelFilter(text);
  } catch {
    // The last attempt reports the error.
    return undefined;
  }
}

function quoteValues(text: string): string {
  // The classic syntax also accepts either brace alone.
  return text.replaceAll(/^\{|(?<="\s?)\}$/g, '').replaceAll(ITEM, (item) => {
    const [, name, type, value = ''] = MATCHER.exec(item.trim()) ?? [];
    if (name === undefined) return item;
    const start = `${JSON.stringify(name)}${type}`;
    if (QUOTED_VALUE.test(value)) return start + value;
    if (!UNQUOTED_VALUE.test(value)) return item;
    const resolved = value.replaceAll(/\\(["\\n])/g, (_, char: string) => (char === 'n' ? '\n' : char));
    return start + JSON.stringify(resolved);
  });
}
