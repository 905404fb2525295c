/** The URL parameters for the choices within a view, such as the order of a table. */

/** The values by parameter name. */
export type ViewOptions = Readonly<Record<string, readonly string[]>>;

/** A name with a dot applies to one panel, table or group of a view. */
const NAME = /^(?:reverse|retired|state|broker|search|tag|costliest|(?:sort|series|all|open)\..+)$/s;

export function parseViewOptions(query: URLSearchParams): ViewOptions | undefined {
  const names = [...new Set(query.keys())].filter((name) => NAME.test(name));
  return names.length === 0 ? undefined : Object.fromEntries(names.map((name) => [name, query.getAll(name)]));
}

export function formatViewOptions(options: ViewOptions = {}): string {
  const pairs = Object.entries(options).flatMap(([name, values]) => values.map((value) => [name, value]));
  return new URLSearchParams(pairs).toString();
}
