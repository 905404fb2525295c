/** Converts the notations that a write accepts to the stored form. */
import { normalizeAccess } from '@ringwatch/access';
import { Fault, parseDuration } from '@ringwatch/kernel';
import { parseSize } from '@ringwatch/kernel/text';
import { z } from 'zod';
import { familySchema, omitRemovedFields, type Family } from '../families.ts';

type Fields = Readonly<Record<string, unknown>>;

/**
 * Returns the form of `value` that is validated and stored.
 * @throws {Fault} `invalid_argument` if a route's `table_id` differs from its key.
 */
export function normalizeDocument(family: Family, key: string, value: unknown): unknown {
  if (family === 'query-routes') return withoutTableId(key, value);
  const current = family === 'access' ? normalizeAccess(value) : omitRemovedFields(family, value);
  return convertUnits(familySchema(family), current, '');
}

function withoutTableId(key: string, value: unknown): unknown {
  if (!isPlainObject(value) || value['table_id'] === undefined) return value;
  const { table_id: tableId, ...route } = value;
  if (tableId === key) return route;
  const given = typeof tableId === 'string' ? JSON.stringify(tableId.slice(0, 128)) : `a ${typeof tableId}`;
  const detail = `table_id: ${given} differs from the key "${key}"; use the key, or omit the field`;
  throw new Fault('invalid_argument', detail, { reason: 'document_invalid' });
}

/** Follows the schema, so that a label whose name ends in `Ms` keeps its text. */
function convertUnits(schema: unknown, value: unknown, name: string): unknown {
  if (schema instanceof z.ZodOptional) return convertUnits(schema.unwrap(), value, name);
  if (schema instanceof z.ZodNumber && name.endsWith('Ms') && typeof value === 'string')
    return parseDuration(value) ?? value;
  if (schema instanceof z.ZodNumber && name.endsWith('BytesMax') && typeof value === 'string')
    return parseSize(value) ?? value;
  if (!isPlainObject(value) || !(schema instanceof z.ZodObject || schema instanceof z.ZodRecord))
    return value;
  const fields = Object.entries(value).map(([field, given]) => {
    const inner: unknown = schema instanceof z.ZodObject ? schema.shape[field] : schema.valueType;
    return [field, convertUnits(inner, given, field)];
  });
  return Object.fromEntries(fields);
}

/** A copy of any other object would hide from validation that it is not JSON. */
function isPlainObject(value: unknown): value is Fields {
  if (typeof value !== 'object' || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}
