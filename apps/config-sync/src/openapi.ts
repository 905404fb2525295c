/** The OpenAPI 3.1 description of the HTTP API, generated from the family and response schemas. */
import { ALL_FAMILIES, familySchema, type Family } from '@ringwatch/config-store';
import { consumerSchema } from '@ringwatch/config-store/internal';
import { z } from 'zod';
import { createDocument, type ZodOpenApiOperationObject, type ZodOpenApiPathsObject } from 'zod-openapi';
import { applyRequest, planRequest, rollbackRequest } from './change-requests.ts';
import {
  applyAnswer,
  deletedDocument,
  family,
  historyAnswer,
  key,
  planAnswer,
  modeAnswer,
  modeRequest,
  problem,
  releaseAnswer,
  statusAnswer,
  storedDocument,
  version,
  writtenDocument,
} from './rest-schemas.ts';

const ifMatch = z.string().optional().meta({ description: 'Write only if the version is "epoch-index"' });
const ifNoneMatch = z
  .literal('*')
  .optional()
  .meta({ description: 'Write only if the document does not exist' });
const conditions = z.object({ 'if-match': ifMatch, 'if-none-match': ifNoneMatch });
const query = z.object({
  dryRun: z.boolean().optional().meta({ description: 'Validate the request without writing anything' }),
  reason: z.string().optional().meta({ description: 'Recorded in the history; at most 1,000 characters' }),
});
const ruleQuery = query.extend({
  allowBroken: z
    .boolean()
    .optional()
    .meta({ description: 'Store the rule even if its expression or a template is invalid' }),
});

let made: object | undefined;

/** Returns the document, which is built once. */
export function openApiDocument(): object {
  made ??= createDocument({
    openapi: '3.1.0',
    info: {
      title: 'ringwatch config-sync',
      version: '1',
      description: 'Reads, writes and deletes configuration documents, with optional preconditions.',
    },
    paths: {
      ...Object.assign({}, ...ALL_FAMILIES.map(pathsOf)),
      ...changePaths(),
      '/api/v1/config/{family}/release': {
        post: operation(
          'release',
          'Releases a held family by deleting its missing documents',
          releaseAnswer,
          {
            path: z.object({ family }),
          },
        ),
      },
      '/api/v1/consumers': {
        get: operation(
          'listConsumers',
          'The configuration state of each broker and gateway',
          z.object({ consumers: z.array(consumerSchema) }),
        ),
      },
      '/api/v1/mode': {
        get: operation('getMode', 'The read mode', modeAnswer),
        put: {
          ...operation('putMode', 'Switches the read mode', modeAnswer),
          requestBody: { required: true, content: { 'application/json': { schema: modeRequest } } },
        },
      },
      '/api/v1/status': {
        get: operation('getStatus', 'The status of the source of truth and the Redis copy', statusAnswer),
      },
    },
  });
  return made;
}

/** History, rollback, plan and apply, which are the same for all families. */
function changePaths(): ZodOpenApiPathsObject {
  const path = z.object({ family, key });
  const post = (schema: z.ZodType, described: ZodOpenApiOperationObject): ZodOpenApiPathsObject[string] => ({
    post: { ...described, requestBody: { required: true, content: { 'application/json': { schema } } } },
  });
  const restored = z.union([writtenDocument(z.unknown()), deletedDocument]);
  const parameters = { path, query: ruleQuery.omit({ reason: true }), header: conditions };
  return {
    '/api/v1/config/{family}/{key}/history': {
      get: operation('getHistory', 'The last versions of a document', historyAnswer, { path }),
    },
    '/api/v1/config/{family}/{key}/rollback': post(
      rollbackRequest,
      operation('rollback', 'Writes an earlier version as a new one', restored, parameters),
    ),
    '/api/v1/plan': post(
      planRequest,
      operation('plan', 'Compares documents with the stored ones', planAnswer),
    ),
    '/api/v1/apply': post(applyRequest, operation('apply', 'Writes the changes of a plan', applyAnswer)),
  };
}

/** Each family has its own paths, because its values have their own schema. */
function pathsOf(name: Family): ZodOpenApiPathsObject {
  const id = name.replaceAll(/(?:^|-)([a-z])/g, (_, letter: string) => letter.toUpperCase());
  const value = familySchema(name);
  const stored = storedDocument(value).meta({ id: `${id}Document` });
  const listing = z.object({ documents: z.array(stored), unreadable: z.array(z.string()) });
  const path = z.object({ key });
  return {
    [`/api/v1/config/${name}`]: {
      get: operation(`list${id}`, `The documents of ${name}, by key`, listing),
    },
    [`/api/v1/config/${name}/{key}`]: {
      get: operation(`get${id}`, `A document of ${name}`, stored, { path }, true),
      put: {
        ...operation(
          `put${id}`,
          `Writes a document of ${name}`,
          writtenDocument(value),
          { path, query: name === 'alert-rules' ? ruleQuery : query, header: conditions },
          true,
        ),
        requestBody: { required: true, content: { 'application/json': { schema: value } } },
      },
      delete: operation(`delete${id}`, `Deletes a document of ${name}`, deletedDocument, {
        path,
        query,
        header: conditions,
      }),
    },
  };
}

function operation(
  operationId: string,
  summary: string,
  answer: z.ZodType,
  requestParams: {
    readonly path?: z.ZodObject;
    readonly query?: z.ZodObject;
    readonly header?: z.ZodObject;
  } = {},
  hasEtag = false,
): ZodOpenApiOperationObject {
  const headers = hasEtag ? { headers: z.object({ etag: version }) } : {};
  return {
    operationId,
    summary,
    requestParams,
    responses: {
      '200': { description: 'OK', content: { 'application/json': { schema: answer } }, ...headers },
      default: { description: 'A coded fault', content: { 'application/problem+json': { schema: problem } } },
    },
  };
}
