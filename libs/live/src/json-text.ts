/**
 * JSON encoding that preserves -0. JSON allows it and `JSON.parse` reads it, but `JSON.stringify` writes 0.
 */

/** `JSON.rawJSON` (ES2025) embeds text verbatim in the output. */
const { rawJSON } = JSON as unknown as { readonly rawJSON: (text: string) => unknown };

/** Like `JSON.stringify(value)`, but preserves -0. `value` must be plain data without `toJSON` or cycles. */
export function jsonText(value: unknown): string {
  // A replacer makes encoding ten times slower, and -0 is rare, so use one only when needed.
  return holdsNegativeZero(value) ? JSON.stringify(value, keepNegativeZero) : JSON.stringify(value);
}

function keepNegativeZero(_key: string, value: unknown): unknown {
  return Object.is(value, -0) ? rawJSON('-0') : value;
}

function holdsNegativeZero(value: unknown): boolean {
  if (typeof value === 'number') return Object.is(value, -0);
  if (typeof value !== 'object' || value === null) return false;
  return Array.isArray(value) ? value.some(holdsNegativeZero) : Object.values(value).some(holdsNegativeZero);
}
