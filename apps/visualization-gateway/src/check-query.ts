import { Fault } from '@ringwatch/kernel';
import type { z } from 'zod';
import { resolveTimes } from './query-times.ts';

/**
 * Validates parameters against `schema` and applies its defaults. Times become Unix seconds.
 * @param nowMs the time that `now` stands for.
 * @throws {Fault} `invalid_argument` with the reason `invalid_query`, naming every invalid parameter.
 */
export function checkQuery<S extends z.ZodType>(
  schema: S,
  given: unknown,
  nowMs: number = Date.now(),
): z.output<S> {
  const checked = schema.safeParse(resolveTimes(given, nowMs));
  if (checked.success) return checked.data;
  const faults = checked.error.issues.map(({ path, message }) => [...path.map(String), message].join(': '));
  throw new Fault('invalid_argument', faults.join('; '), { reason: 'invalid_query' });
}
