import type { Paramtype, PipeTransform } from '@nestjs/common';
import { Fault } from '@ringwatch/kernel';
import { z } from 'zod';
import type { DeclaredRoute } from './route-declaration.ts';

const ISSUES_SHOWN_MAX = 10;

/** @throws {Fault} `invalid_argument`, reason `request_invalid`, naming the invalid fields. */
export function validateRequest<T extends z.ZodType>(schema: T, value: unknown): z.output<T> {
  const result = schema.safeParse(value);
  if (result.success) return result.data;
  const issues = result.error.issues.slice(0, ISSUES_SHOWN_MAX);
  const detail = issues.map(({ path, message }) => `${path.join('.') || 'body'}: ${message}`).join('; ');
  throw new Fault('invalid_argument', detail, { reason: 'request_invalid' });
}

/** Returns the pipe that validates a handler's arguments, or undefined if the route needs no pipe. */
export function validationPipeOf(route: DeclaredRoute): PipeTransform | undefined {
  const { params, query, body, validate = validateRequest } = route;
  if (validate === 'in-handler' || (params ?? query ?? body) === undefined) return undefined;
  const schemas: Partial<Record<Paramtype, z.ZodType | undefined>> = { param: params, query, body };
  return {
    transform: (value: unknown, { type, data: field }) => {
      const schema = schemas[type];
      if (schema === undefined) return value;
      if (field === undefined) return validate(schema, value);
      // An argument such as `@Param('id')` holds one field.
      const parsed = validate(pickField(schema, field), { [field]: value }) as Record<string, unknown>;
      return parsed[field];
    },
  };
}

/** A field that the schema lacks accepts no value. */
function pickField(schema: z.ZodType, field: string): z.ZodObject {
  const shape: z.ZodRawShape = schema instanceof z.ZodObject ? schema.shape : {};
  return z.object({ [field]: shape[field] ?? z.never() });
}
