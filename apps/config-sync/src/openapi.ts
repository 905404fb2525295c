/** The HTTP API in OpenAPI 3.1, made from the schemas of the families and of the answers. */
import { FAMILIES, familySchema, type Family } from '@ringwatch/config-store';
import { z } from 'zod';
import { createDocument, type ZodOpenApiOperationObject, type ZodOpenApiPathsObject } from 'zod-openapi';
import {
  deletedDocument,
  family,
  key,
  problem,
  releaseAnswer,
  statusAnswer,
  storedDocument,
  version,
  writtenDocument,
} from './rest-schemas.ts';

const ifMatch = z.string().optional().meta({ description: 'Only if it has this version: "epoch-index"' });
const ifNoneMatch = z.literal('*').optional().meta({ description: 'Only if there is no such document' });
const conditions = z.object({ 'if-match': ifMatch, 'if-none-match': ifNoneMatch });
const query = z.object({
  dryRun: z.boolean().optional().meta({ description: 'Validate the request without writing anything' }),
});

let made: object | undefined;

/** The document; the same object each time. */
export function openApiDocument(): object {
  made ??= createDocument({
    openapi: '3.1.0',
    info: {
      title: 'ringwatch config-sync',
      version: '1',
      description: 'Configuration documents: read, written and deleted under conditions.',
    },
    paths: {
      ...Object.assign({}, ...FAMILIES.map(pathsOf)),
      '/api/v1/config/{family}/release': {
        post: operation('release', 'Takes what is missing in a family for deleted', releaseAnswer, {
          path: z.object({ family }),
        }),
      },
      '/api/v1/status': { get: operation('getStatus', 'How authority and copy stand', statusAnswer) },
    },
  });
  return made;
}

/** Each family has paths of its own, because its values have a schema of their own. */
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
          { path, query, header: conditions },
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
