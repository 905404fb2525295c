/**
 * Commands, routes and metrics are recorded as facts, one per line. Each fact is a promise, such as
 * `broker --http-port`, and must remain true. A fact that ends in ` is required` is an obligation of the
 * caller instead: it may disappear, but it must not appear on something that the release already had.
 */
import type { Break } from './break.ts';

const REQUIRED = ' is required';
/** Matches the fact that gives a type of a response field, and captures the field. */
const RESPONSE_TYPE = /^(.* \d{3}\S*) can be (?:string|number|boolean|object|array)$/;

/** The fact that callers of `parent` must provide `part`. `parent` must be a fact too. */
export function requirement(parent: string, part: string): string {
  return `${parent}: ${part}${REQUIRED}`;
}

export function compareFacts(recorded: readonly string[], current: readonly string[]): Break[] {
  const [before, after] = [new Set(recorded), new Set(current)];
  const removed = recorded.filter((fact) => !fact.endsWith(REQUIRED) && !after.has(fact));
  const required = [...after].filter(
    (fact) =>
      fact.endsWith(REQUIRED) && !before.has(fact) && before.has(fact.slice(0, fact.lastIndexOf(': '))),
  );
  // A client does not expect a second type in a field whose recorded type is still possible.
  const typed = new Set(recorded.flatMap((fact) => (after.has(fact) && RESPONSE_TYPE.exec(fact)?.[1]) || []));
  const widened = [...after].filter(
    (fact) => !before.has(fact) && typed.has(RESPONSE_TYPE.exec(fact)?.[1] ?? ''),
  );
  // The details of a removed item are not breaks of their own.
  const isDetail = (fact: string): boolean =>
    removed.some((other) => fact.startsWith(`${other} `) || fact.startsWith(`${other}.`));
  return [
    ...removed.filter((fact) => !isDetail(fact)).map((item) => ({ item, problem: 'no longer true' })),
    ...widened.map((item) => ({ item, problem: 'new type in a response' })),
    ...required.map((item) => ({ item, problem: 'new requirement' })),
  ];
}
