/** A difference between two JSON values. An added field has no `before`, a removed one no `after`. */
export interface FieldChange {
  /** For example `rules[2].name` or `labels["a.b"]`. Empty if the values themselves are not containers. */
  readonly path: string;
  readonly before?: unknown;
  readonly after?: unknown;
}

/** Containers nested deeper than this are compared, and reported, as a whole. */
const DEPTH_MAX = 32;

/**
 * Lists the changed fields of two JSON values. Objects are compared by key and arrays by index.
 * `undefined` stands for an absent value: against an object, each field of that object is a change.
 */
export function jsonDiff(before: unknown, after: unknown): FieldChange[] {
  if (before === undefined && hasFields(after)) return compare({}, after, '', 0);
  if (after === undefined && hasFields(before)) return compare(before, {}, '', 0);
  return compare(before, after, '', 0);
}

function compare(before: unknown, after: unknown, path: string, depth: number): FieldChange[] {
  if (depth < DEPTH_MAX && Array.isArray(before) && Array.isArray(after)) {
    return Array.from({ length: Math.max(before.length, after.length) }, (_, index) =>
      compare(before[index], after[index], `${path}[${index}]`, depth + 1),
    ).flat();
  }
  if (depth < DEPTH_MAX && isObject(before) && isObject(after)) {
    const [left, right] = [new Map(Object.entries(before)), new Map(Object.entries(after))];
    return [...new Set([...left.keys(), ...right.keys()])]
      .toSorted()
      .flatMap((key) => compare(left.get(key), right.get(key), fieldPath(path, key), depth + 1));
  }
  if (JSON.stringify(before) === JSON.stringify(after)) return [];
  return [{ path, ...(before === undefined ? {} : { before }), ...(after === undefined ? {} : { after }) }];
}

function fieldPath(parent: string, key: string): string {
  if (!/^[\w-]+$/.test(key)) return `${parent}[${JSON.stringify(key)}]`;
  return parent === '' ? key : `${parent}.${key}`;
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function hasFields(value: unknown): boolean {
  return isObject(value) && Object.keys(value).length > 0;
}
