/** Writes names, labels and values as PromQL. */

const PLAIN_NAME = /^[a-zA-Z_]\w*$/;
/** Words that the parser does not accept as a bare metric name, or reads as a number. */
const RESERVED = /^(?:atan2|bool|group_left|group_right|ignoring|inf|nan|on)$/i;

/** Writes a string literal. JSON's escapes are valid in PromQL. */
export function promqlString(text: string): string {
  return JSON.stringify(text);
}

/** Writes a label name, in quotes if it needs them. */
export function promqlName(name: string): string {
  return PLAIN_NAME.test(name) ? name : promqlString(name);
}

/** Writes a selector from a metric name and matchers such as `mode="idle"`. */
export function selectorOf(name: string, ...matchers: readonly string[]): string {
  if (!PLAIN_NAME.test(name) || RESERVED.test(name))
    return `{${[promqlString(name), ...matchers].join(', ')}}`;
  return matchers.length === 0 ? name : `${name}{${matchers.join(', ')}}`;
}

/** Escapes text for a regular expression. */
export function literalPattern(text: string): string {
  return text.replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`);
}
