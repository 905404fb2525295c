/**
 * Canonical JSON and its hash. Equal content is detected by hash, so the text must depend only on the value:
 * object keys in code unit order, no whitespace, and JavaScript number formatting (as in RFC 8785).
 *
 * 1. Distinct values have distinct texts: 1 differs from "1" and [] from {}, and a key is never mistaken for
 * a value.
 * 2. Values that JSON cannot represent (undefined, NaN, functions, a Date, a Map) are rejected, never
 * dropped or turned into null.
 */
import { createHash } from 'node:crypto';
import { Fault } from '@ringwatch/kernel';

/** Any value that JSON can represent. */
export type JsonValue =
  | null
  | boolean
  | number
  | string
  | readonly JsonValue[]
  | { readonly [key: string]: JsonValue };

/** The maximum nesting depth. Deeper documents are rejected before they can exhaust the stack. */
export const DEPTH_MAX = 32;

/** Returns the canonical JSON of `value`. @throws {Fault} `invalid_argument` for a non-JSON value. */
export function canonicalJson(value: unknown): string {
  return textOf(value, 0);
}

/** SHA-256 of a canonical text, hex. */
export function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

function textOf(value: unknown, depth: number): string {
  if (depth > DEPTH_MAX) throw refused(`it is nested deeper than ${DEPTH_MAX}`);
  if (value === null || typeof value === 'boolean' || typeof value === 'string') return JSON.stringify(value);
  if (typeof value === 'number' && Number.isFinite(value)) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map((item) => textOf(item, depth + 1)).join(',')}]`;
  if (typeof value === 'object') return objectText(value as Readonly<Record<string, unknown>>, depth);
  throw refused(`it holds ${typeof value === 'number' ? value : typeof value}`);
}

function objectText(value: Readonly<Record<string, unknown>>, depth: number): string {
  const type = Object.prototype.toString.call(value).slice('[object '.length, -1);
  if (type !== 'Object') throw refused(`it holds a value of type ${type}`);
  const fields = Object.keys(value)
    .sort()
    .map((key) => {
      // Merging such an object into another could pollute the prototype of every object.
      if (key === '__proto__') throw refused('it holds the key __proto__');
      return `${JSON.stringify(key)}:${textOf(value[key], depth + 1)}`;
    });
  return `{${fields.join(',')}}`;
}

function refused(why: string): Fault {
  return new Fault('invalid_argument', `not a JSON document: ${why}`, { reason: 'document_not_json' });
}
