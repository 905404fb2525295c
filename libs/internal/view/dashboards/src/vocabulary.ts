/** The names that a document may use. They are apart from the schema, so that a viewer need not load Zod. */

export const PANEL_TYPES = [
  'timeseries',
  'stat',
  'gauge',
  'bargauge',
  'table',
  'pie',
  'heatmap',
  'text',
  'timeline',
  'alerts',
  'dashboards',
] as const;

/** `last` may return NaN or an empty cell, and the counts include NaN. All other reducers skip both. */
export const REDUCERS = [
  'lastNumber',
  'last',
  'first',
  'min',
  'max',
  'mean',
  'median',
  'sum',
  'count',
  'distinct',
  'range',
  'difference',
  'increase',
] as const;
export type Reducer = (typeof REDUCERS)[number];

export const COLOURS: ReadonlyMap<string, string> = new Map([
  ['green', '#3fa650'],
  ['yellow', '#d9b310'],
  ['orange', '#ee8422'],
  ['red', '#e5484d'],
  ['blue', '#3b82e6'],
  ['purple', '#a066d6'],
  ['grey', '#8b919a'],
]);

/** The value of a variable that selects all its options. Grafana's links use the same value. */
export const ALL = '$__all';

/** Derives a document key from a title. */
export function keyOfTitle(title: string): string {
  const plain = title.normalize('NFKD').replaceAll(/\p{M}/gu, '').toLowerCase();
  const words = plain.match(/[a-z0-9]+|\p{L}/gu) ?? ['dashboard'];
  // Keys are ASCII, and titles in other scripts must still get different keys.
  const parts = words.map((word) => (/^\w/.test(word) ? word : word.codePointAt(0)?.toString(36)));
  return parts.join('-').slice(0, 100);
}
