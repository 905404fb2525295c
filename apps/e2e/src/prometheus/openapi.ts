/** Validates responses against the OpenAPI description that Prometheus publishes with its tests. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { parse } from 'yaml';
import type { ApiRequest, ApiResponse } from './api-client.ts';

interface Operation {
  readonly responses: Record<string, { content: Record<string, { schema: { $ref: string } }> }>;
}

const folder = process.env['PROMQL_CONFORMANCE_DIR'];
const file = folder ? join(folder, 'openapi_3.1_golden.yaml') : '';

export const hasOpenApi = existsSync(file);

/** @returns a function that lists the violations of a response. */
export function loadOpenApi(): (request: ApiRequest, response: ApiResponse) => string[] {
  const document = parse(readFileSync(file, 'utf8')) as { paths: Record<string, Record<string, Operation>> };
  const ajv = new Ajv2020({ strict: false, validateFormats: false }).addSchema(document, 'api');
  return ({ path, method = 'GET' }, { status, contentType, body }) => {
    const operation =
      document.paths[`/${path.replace(/^label\/[^/]+/, 'label/{name}')}`]?.[method.toLowerCase()];
    const described = operation?.responses[status] ?? operation?.responses['default'];
    const schema = described?.content[contentType.split(';')[0] as string]?.schema;
    if (schema === undefined)
      return [`no response with status ${status} and type ${contentType} is described`];
    return ajv.validate(`api${schema.$ref}`, body) ? [] : [ajv.errorsText()];
  };
}
