/** Finds the metrics that a dashboard reads and that no series has. */
import { parser } from '@prometheus-io/lezer-promql';
import type { Dashboard } from '@ringwatch/dashboards';

const VARIABLE = /\$\{[^}]*\}|\$\w+|\[\[\w+(?::\w+)?\]\]/g;
const MARK = '__variable__';
/** A variable in a range, or after `offset`. */
const DURATION = new RegExp(String.raw`(?<=\[[^\]]*|offset\s+)${MARK}\w*`, 'g');

export function listMissingMetrics(
  { rows, variables = [] }: Dashboard,
  known: ReadonlySet<string>,
): string[] {
  const queries = rows.flatMap(({ panels }) => panels).flatMap((panel) => panel.queries ?? []);
  const names = [...variables, ...queries].flatMap(({ expr = '' }) => listMetricNames(expr));
  return [...new Set(names)].filter((name) => !known.has(name));
}

/** Omits the names that depend on a variable, and all names if the syntax does. */
function listMetricNames(expr: string): string[] {
  const text = expr.replaceAll(VARIABLE, MARK).replaceAll(DURATION, '1m');
  const names: string[] = [];
  const cursor = parser.parse(text).cursor();
  do {
    if (cursor.type.isError) return [];
    if (cursor.name === 'Identifier' && cursor.matchContext(['VectorSelector']))
      names.push(text.slice(cursor.from, cursor.to));
  } while (cursor.next());
  return names.filter((name) => !name.includes(MARK));
}
