/** Short names for queries, for a line without labels and for the title of a new panel. */

const STRING_OR_COMMENT = /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`|#.*/g;
const MODIFIER = /\b(?:by|without|on|ignoring|group_left|group_right)\s*\([^()]*\)|\{[^{}]*\}|\[[^[\]]*\]/g;
/** Nested calls around one metric, after {@link MODIFIER} is removed. A call may start with a number. */
const CALLS = /^((?:\w+\((?:[\d.]+,)?)+)([A-Za-z_:][\w:]*)\)+$/;
const CALL = /(\w+)\((?:([\d.]+),)?/g;
/** The other functions and aggregations appear under their own names. */
const FUNCTION_WORDS = new Map([
  ['irate', 'rate'],
  ['avg', 'average'],
  ['min', 'minimum'],
  ['max', 'maximum'],
]);
/** A shorter expression is its own name. */
const PLAIN_LENGTH_MAX = 30;
const LENGTH_MAX = 2_000;

/**
 * Returns a name such as `p95 of request_seconds` for each expression. An expression that has no such name,
 * or shares it with another, is named by its position, as in Explore.
 */
export function queryTitles(expressions: readonly string[]): string[] {
  const titles = expressions.map(describeQuery);
  return titles.map((title, at) => {
    const letter = at < 26 ? String.fromCharCode(65 + at) : String(at + 1);
    if (title === undefined) return titles.length === 1 ? 'value' : `query ${letter}`;
    return titles.indexOf(title) === titles.lastIndexOf(title) ? title : `${letter}: ${title}`;
  });
}

/** Returns undefined for an expression with an operator. */
export function describeQuery(expression: string): string | undefined {
  return expression.length <= PLAIN_LENGTH_MAX ? expression : describeCalls(expression);
}

/** Returns undefined unless the expression consists of nested calls around one metric. */
export function describeCalls(expression: string): string | undefined {
  if (expression.length > LENGTH_MAX) return undefined;
  const bare = expression.replaceAll(STRING_OR_COMMENT, '').replaceAll(MODIFIER, '').replaceAll(/\s/g, '');
  const [, calls, metric] = CALLS.exec(bare) ?? [];
  if (calls === undefined || metric === undefined) return undefined;
  const [outer, inner] = Array.from(calls.matchAll(CALL), ([, name = '', argument]) => ({ name, argument }));
  if (outer === undefined) return undefined;
  if (outer.name.endsWith('quantile') && outer.argument !== undefined) {
    const percentile = Number((Number(outer.argument) * 100).toPrecision(6));
    return `p${percentile} of ${metric.replace(/_bucket$/, '')}`;
  }
  // The sum of rates is the rate of the whole.
  const names = outer.name === 'sum' && inner !== undefined ? [inner.name] : [outer.name, inner?.name ?? []];
  const words = names.flat().map((name) => FUNCTION_WORDS.get(name) ?? name.replaceAll('_', ' '));
  return `${words.join(' ')} of ${metric}`;
}
