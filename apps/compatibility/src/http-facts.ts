/** Reads routes, parameters and fields from an OpenAPI document, or fields from an actual response. */
import { requirement } from './facts.ts';

export interface Schema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema | boolean;
  readonly prefixItems?: readonly Schema[];
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly allOf?: readonly Schema[];
}

interface Body {
  readonly required?: boolean;
  readonly content?: Readonly<Record<string, { readonly schema?: Schema }>>;
}

interface Parameter {
  readonly name: string;
  readonly in: string;
  readonly required?: boolean;
  readonly schema?: Schema;
}

export interface Operation {
  readonly parameters?: readonly Parameter[];
  readonly requestBody?: Body;
  readonly responses?: Readonly<Record<string, Body>>;
}

export interface OpenApiDocument {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components?: { readonly schemas?: Readonly<Record<string, Schema>> };
}

/** Path parameters are recorded without their names, and schemas without their component names. */
export function openApiFacts(app: string, document: OpenApiDocument): string[] {
  return Object.entries(document.paths).flatMap(([path, operations]) =>
    Object.entries(operations).flatMap(([method, { parameters = [], requestBody, responses = {} }]) => {
      const route = `${app} ${method.toUpperCase()} ${path.replaceAll(/\{\w+\}/g, '{}')}`;
      const facts = [route];
      const addBody = (name: string, { content = {} }: Body, isRequest: boolean): void => {
        for (const [type, { schema = {} }] of Object.entries(content)) {
          const at = `${route} ${name}${type === 'application/json' ? '' : `(${type})`}`;
          facts.push(...schemaFacts(document, at, schema, isRequest));
        }
      };
      for (const { name, in: location, required, schema = {} } of parameters) {
        if (location === 'path') continue;
        facts.push(...schemaFacts(document, `${route} ${location}.${name}`, schema, true));
        if (required === true) facts.push(requirement(route, `${location}.${name}`));
      }
      addBody('request', requestBody ?? {}, true);
      if (requestBody?.required === true) facts.push(requirement(route, 'a request body'));
      for (const [status, body] of Object.entries(responses)) addBody(status, body, false);
      return facts;
    }),
  );
}

/** `references` holds the enclosing references, and ends the recursion of a recursive schema. */
function schemaFacts(
  document: OpenApiDocument,
  at: string,
  schema: Schema | boolean | undefined,
  isRequest: boolean,
  references: readonly string[] = [],
): string[] {
  if (typeof schema !== 'object') return [];
  const { $ref, properties = {}, required = [] } = schema;
  if ($ref !== undefined) {
    if (references.includes($ref)) return [at];
    const target = document.components?.schemas?.[$ref.slice($ref.lastIndexOf('/') + 1)];
    return schemaFacts(document, at, target, isRequest, [...references, $ref]);
  }
  const nested = (path: string, inner: Schema | boolean | undefined): string[] =>
    schemaFacts(document, path, inner, isRequest, references);
  // A response that stops being null, and a number that becomes an integer in a response, break no client.
  const types = [schema.type ?? []]
    .flat()
    .filter((type) => isRequest || type !== 'null')
    .flatMap((type) => (type === 'number' && isRequest ? ['number', 'integer'] : [type]))
    .map((type) => (type === 'integer' && !isRequest ? 'number' : type));
  const values = schema.enum ?? (schema.const === undefined ? [] : [schema.const]);
  return [
    at,
    ...types.map((type) => `${at} can be ${type}`),
    ...values.map((value) => `${at} can be ${JSON.stringify(value)}`),
    ...required.map((name) => (isRequest ? requirement(at, name) : `${at}.${name} is always present`)),
    ...Object.entries(properties).flatMap(([name, inner]) => nested(`${at}.${name}`, inner)),
    ...nested(`${at}.*`, schema.additionalProperties),
    ...nested(`${at}.[]`, schema.items),
    ...(schema.prefixItems ?? []).flatMap((inner, i) => nested(`${at}.[${i}]`, inner)),
    ...[schema.anyOf ?? [], schema.oneOf ?? [], schema.allOf ?? []].flat().flatMap((one) => nested(at, one)),
  ];
}

/** The fields of a JSON value and their types. */
export function responseFacts(at: string, value: unknown): string[] {
  if (value === null) return [at];
  if (Array.isArray(value)) return [at, ...value.flatMap((item) => responseFacts(`${at}.[]`, item))];
  if (typeof value !== 'object') return [at, `${at} can be ${typeof value}`];
  return [at, ...Object.entries(value).flatMap(([name, field]) => responseFacts(`${at}.${name}`, field))];
}
