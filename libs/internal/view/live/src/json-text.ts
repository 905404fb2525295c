/**
 * JSON encoding that preserves -0. JSON allows it and `JSON.parse` reads it, but `JSON.stringify` writes 0.
 */

/** Like `JSON.stringify(value)`, but preserves -0. `value` must be plain data without `toJSON` or cycles. */
export function jsonText(value: unknown): string {
  // A replacer is slow, and the browsers that only encode requests may lack `JSON.rawJSON`.
  if (!holdsNegativeZero(value)) return JSON.stringify(value);
  return JSON.stringify(value, (_key, item: unknown) => (Object.is(item, -0) ? JSON.rawJSON('-0') : item));
}

function holdsNegativeZero(value: unknown): boolean {
  if (typeof value === 'number') return Object.is(value, -0);
  if (typeof value !== 'object' || value === null) return false;
  return Array.isArray(value) ? value.some(holdsNegativeZero) : Object.values(value).some(holdsNegativeZero);
}
