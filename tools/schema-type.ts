/** Converts the JSON Schema that Zod produces to a read-only TypeScript type. */
export interface JsonSchema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly description?: string;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly JsonSchema[];
  readonly oneOf?: readonly JsonSchema[];
  readonly items?: JsonSchema;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: JsonSchema | boolean;
}

/** @param resolve returns the schema that a `$ref` names. Schemas must not be recursive. */
export function typeOf(schema: JsonSchema, resolve: (ref: string) => JsonSchema): string {
  const { $ref, type = 'unknown' } = schema;
  if ($ref !== undefined) return typeOf(resolve($ref), resolve);
  if (schema.const !== undefined) return JSON.stringify(schema.const);
  if (schema.enum !== undefined) return schema.enum.map((value) => JSON.stringify(value)).join(' | ');
  const members = schema.anyOf ?? schema.oneOf;
  if (members !== undefined) return members.map((member) => typeOf(member, resolve)).join(' | ');
  if (typeof type !== 'string')
    return type.map((one) => typeOf({ ...schema, type: one }, resolve)).join(' | ');
  if (type === 'array') return `ReadonlyArray<${typeOf(schema.items ?? {}, resolve)}>`;
  if (type === 'object') return objectTypeOf(schema, resolve);
  return type === 'integer' ? 'number' : type;
}

function objectTypeOf(schema: JsonSchema, resolve: (ref: string) => JsonSchema): string {
  const { properties = {}, required = [], additionalProperties } = schema;
  const fields: string[] = [];
  for (const [name, field] of Object.entries(properties)) {
    if (field.description !== undefined) fields.push(`/** ${field.description.replaceAll('*/', '* /')} */`);
    const key = /^[a-z]\w*$/i.test(name) ? name : JSON.stringify(name);
    fields.push(`readonly ${key}${required.includes(name) ? '' : '?'}: ${typeOf(field, resolve)};`);
  }
  if (typeof additionalProperties === 'object')
    fields.push(`readonly [key: string]: ${typeOf(additionalProperties, resolve)};`);
  return `{\n${fields.join('\n').replaceAll(/^/gm, '  ')}\n}`;
}
