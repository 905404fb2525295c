/** The configuration routes in the gateway's OpenAPI document. */
import { z } from 'zod';
import type { ZodOpenApiPathsObject, ZodOpenApiResponsesObject } from 'zod-openapi';
import { problem } from '../response-schemas.ts';
import {
  documentsQuery,
  documentsResponse,
  historyResponse,
  overviewResponse,
} from './configuration-schemas.ts';

const familyPath = z.object({ family: z.string() });

function responsesOf(schema: z.ZodType): ZodOpenApiResponsesObject {
  return {
    '200': { description: 'OK', content: { 'application/json': { schema } } },
    default: { description: 'A coded fault', content: { 'application/problem+json': { schema: problem } } },
  };
}

export const CONFIGURATION_PATHS: ZodOpenApiPathsObject = {
  '/api/v1/configuration': {
    get: {
      operationId: 'getConfiguration',
      summary: 'The configuration stores, their drift, and the state of each broker and gateway',
      responses: responsesOf(overviewResponse),
    },
  },
  '/api/v1/configuration/{family}': {
    get: {
      operationId: 'listConfigurationDocuments',
      summary: 'One page of the documents of a family, by key',
      requestParams: { path: familyPath, query: documentsQuery },
      responses: responsesOf(documentsResponse),
    },
  },
  '/api/v1/configuration/{family}/{key}/history': {
    get: {
      operationId: 'getConfigurationHistory',
      summary: 'The versions of a document, newest first',
      requestParams: { path: familyPath.extend({ key: z.string() }) },
      responses: responsesOf(historyResponse),
    },
  },
};
