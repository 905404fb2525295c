/** Readers for Grafana's JSON, in which any field may be absent, null, or of an earlier version's type. */

export type Json = Readonly<Record<string, unknown>>;

/** A part cannot be converted, and its panel or variable would be wrong without it. */
export class Unsupported extends Error {}

export function object(value: unknown): Json {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Json) : {};
}

/** Reads a path such as `options.legend.calcs`. */
export function at(value: unknown, path: string): unknown {
  return path.split('.').reduce((parent, key) => object(parent)[key], value);
}

export function objects(value: unknown): Json[] {
  return Array.isArray(value) ? value.map(object) : [];
}

/** An empty text is absent. */
export function text(value: unknown): string | undefined {
  if (typeof value === 'number') return String(value);
  return typeof value === 'string' && value !== '' ? value : undefined;
}

export function texts(value: unknown): string[] {
  return [value].flat().flatMap((item) => text(item) ?? []);
}

export function number(value: unknown): number | undefined {
  const parsed = Number.parseFloat(text(value) ?? '');
  return Number.isFinite(parsed) ? parsed : undefined;
}

export function integer(value: unknown, min: number, max: number): number | undefined {
  const parsed = number(value);
  return parsed === undefined ? undefined : Math.min(max, Math.max(min, Math.round(parsed)));
}

/** A document omits a flag that is off. */
export function flag(value: unknown): true | undefined {
  return value ? true : undefined;
}

export function nonEmpty<T extends object>(value: T): T | undefined {
  return Object.values(value).some((member) => member !== undefined) ? value : undefined;
}

export function lookUp<T>(table: Readonly<Record<string, T>>, key: unknown): T | undefined {
  return typeof key === 'string' && Object.hasOwn(table, key) ? table[key] : undefined;
}

/** Grafana searches for `/pattern/flags`, and matches any other pattern against the whole text. */
export function patternOf(given: string): string {
  const [, body, flags = ''] = /^\/(.*)\/([gimsuy]*)$/s.exec(given) ?? [];
  if (body === undefined) return `^${given}$`;
  return flags.includes('i') ? `(?i)${body}` : body;
}
