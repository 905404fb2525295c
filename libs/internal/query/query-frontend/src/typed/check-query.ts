import { Fault } from '@ringwatch/kernel';
import { z } from 'zod';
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
  const checked = schema.safeParse(resolveTimes(given, nowMs), { error: describeIssue });
  if (checked.success) return checked.data;
  const faults = checked.error.issues.map(({ path, message }) => [...path.map(String), message].join(': '));
  throw new Fault('invalid_argument', faults.join('; '), { reason: 'invalid_query' });
}

/** Describes an unknown, missing or repeated parameter. A message that the schema sets takes precedence. */
function describeIssue(issue: z.core.$ZodRawIssue): string | undefined {
  if (issue.code === 'unrecognized_keys' && issue.inst instanceof z.ZodObject) {
    const unknown = issue.keys.map((key) => JSON.stringify(key)).join(', ');
    return `unknown parameter ${unknown}; use ${Object.keys(issue.inst.shape).join(', ')}`;
  }
  if (issue.code !== 'invalid_type') return undefined;
  if (issue.input === undefined) return 'required';
  return issue.expected === 'string' && Array.isArray(issue.input) ? 'accepts only one value' : undefined;
}
