/** The batch route in the gateway's OpenAPI document. */
import type { ZodOpenApiPathsObject } from 'zod-openapi';
import { problem } from '../response-schemas.ts';
import { BATCH_PATH, batchBody, batchResponse } from './batch-schemas.ts';

export const BATCH_PATHS: ZodOpenApiPathsObject = {
  [BATCH_PATH]: {
    post: {
      operationId: 'batchQuery',
      summary: 'Runs up to 50 queries, and returns the result or the error of each',
      requestBody: { content: { 'application/json': { schema: batchBody } } },
      responses: {
        '200': { description: 'OK', content: { 'application/json': { schema: batchResponse } } },
        default: {
          description: 'A coded fault',
          content: { 'application/problem+json': { schema: problem } },
        },
      },
    },
  },
};
