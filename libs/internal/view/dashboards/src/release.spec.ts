/**
 * Dashboards that release 0.2.0 saved stay valid. `schema-0.2.0.json` is the result of `z.toJSONSchema` for
 * that release's `dashboardSchema`. The test generates documents with all its fields, values and limits.
 */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { importJson } from './samples.suite.ts';
import { dashboardSchema } from './schema.ts';

interface Schema {
  readonly $ref?: string;
  readonly $defs?: Record<string, Schema>;
  readonly type?: string | string[];
  readonly const?: unknown;
  readonly enum?: unknown[];
  readonly anyOf?: Schema[];
  readonly oneOf?: Schema[];
  readonly properties?: Record<string, Schema>;
  readonly required?: string[];
  readonly items?: Schema;
  readonly minimum?: number;
  readonly maximum?: number;
}

const RELEASED: Schema = JSON.parse(
  readFileSync(new URL('../testdata/schema-0.2.0.json', import.meta.url), 'utf8'),
);

/** Each value of each field occurs in one example, beside the required fields. */
function examplesOf({ $ref, ...schema }: Schema, key = ''): unknown[] {
  if ($ref) return examplesOf({ ...RELEASED.$defs![$ref.split('/').at(-1)!], ...schema }, key);
  const { type, properties = {}, required = [] } = schema;
  const choices = Array.isArray(type) ? type.map((each) => ({ type: each })) : (schema.anyOf ?? schema.oneOf);
  if (choices) return choices.flatMap((choice) => examplesOf(choice, key));
  if ('const' in schema) return [schema.const];
  switch (type) {
    case 'object': {
      const least = Object.fromEntries(
        required.map((name) => [name, examplesOf(properties[name]!, name)[0]]),
      );
      return Object.entries(properties).flatMap(([name, field]) =>
        examplesOf(field, name).map((value) => ({ ...least, [name]: value })),
      );
    }
    case 'array':
      return [[], ...examplesOf(schema.items!, key).map((item) => [item])];
    case 'string':
      // The text 5m is a valid name, pattern and duration.
      return schema.enum ?? (key === 'colour' ? ['red', '#0a0b0c'] : ['5m']);
    case 'boolean':
      return [true, false];
    case 'null':
      return [null];
    default:
      return [schema.minimum ?? -0.5, schema.maximum ?? 1e9];
  }
}

test('every setting of release 0.2.0 is valid, and is kept by the schema and by an import', () => {
  const documents = examplesOf(RELEASED);
  expect(documents.length).toBeGreaterThan(300);
  for (const document of documents) {
    expect(dashboardSchema.parse(document)).toEqual(document);
    expect(importJson(document).dashboard).toEqual(document);
  }
});
