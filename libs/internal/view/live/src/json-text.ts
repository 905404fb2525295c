/**
 * JSON encoding that preserves -0. JSON allows it and `JSON.parse` reads it, but `JSON.stringify` writes 0.
 */

/** Like `JSON.stringify(value)`, but preserves -0. `value` must be plain data without `toJSON` or cycles. */
export function jsonText(value: unknown): string {
  if (!holdsNegativeZero(value)) return JSON.stringify(value);
  // Node.js 20 lacks `JSON.rawJSON`, so the containers on the path to each -0 are encoded here.
  if (typeof value === 'number') return '-0';
  if (Array.isArray(value)) return `[${Array.from(value, (item) => jsonText(item ?? null)).join(',')}]`;
  const fields = Object.entries(value as object).filter(([, field]) => field !== undefined);
  return `{${fields.map(([key, field]) => `${JSON.stringify(key)}:${jsonText(field)}`).join(',')}}`;
}

function holdsNegativeZero(value: unknown): boolean {
  if (typeof value === 'number') return Object.is(value, -0);
  if (typeof value !== 'object' || value === null) return false;
  return Array.isArray(value) ? value.some(holdsNegativeZero) : Object.values(value).some(holdsNegativeZero);
}
