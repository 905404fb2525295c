/** The URL parameters of a dashboard's variables: `var-job=a&var-job=b`, as in Grafana. */

/** The selected values by variable name. A variable without an entry has its default. */
export type VariableParams = Readonly<Record<string, readonly string[]>>;

const PREFIX = 'var-';

export function parseVariableParams(query: URLSearchParams): VariableParams {
  const names = [...new Set(query.keys())].filter((name) => name.startsWith(PREFIX));
  return Object.fromEntries(names.map((name) => [name.slice(PREFIX.length), query.getAll(name)]));
}

export function addVariableParams(query: URLSearchParams, variables: VariableParams): void {
  for (const [name, values] of Object.entries(variables)) {
    for (const value of values) query.append(`${PREFIX}${name}`, value);
  }
}
