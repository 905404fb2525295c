/** The request and the response of `POST /api/v1/batch`. */
import { BATCH_QUERIES_MAX, checkBatchSize } from '@ringwatch/broker-client/internal';
import { checkQuery } from '@ringwatch/query-frontend';
import { problem } from '@ringwatch/query-frontend/response-schemas';
import type { FastifyInstance } from 'fastify';
import { z } from 'zod';

export const BATCH_PATH = '/api/v1/batch';
const BODY_BYTES_MAX = 1024 * 1024;
const ID_LENGTH_MAX = 256;

const id = z
  .string()
  .max(ID_LENGTH_MAX)
  .optional()
  .meta({ description: 'Any text, which the result repeats' });
const value = z.union([z.string(), z.number(), z.boolean()]);

export const batchedQueryOf = (kinds: readonly string[]) =>
  z.strictObject({
    id,
    kind: z.enum(kinds).meta({ description: 'The last segment of the path of the equivalent GET route' }),
    params: z
      .record(
        z.string(),
        z.union([value, z.array(value)], {
          error: 'expected a string, a number, a boolean or a list of them',
        }),
      )
      .default({})
      .meta({ description: 'The parameters of that route. A list stands for a repeated parameter' }),
  });

export const batchBodyOf = (kinds: readonly string[]) =>
  z
    .strictObject({ queries: z.array(batchedQueryOf(kinds)).min(1).max(BATCH_QUERIES_MAX) })
    .meta({ id: 'Batch' });

export const batchResponse = z
  .object({
    results: z.array(
      z.object({
        id,
        status: z.number().meta({ description: 'The HTTP status of this query' }),
        result: z.unknown().optional().meta({ description: 'The response body of the equivalent GET route' }),
        error: problem.optional(),
      }),
    ),
  })
  .meta({ id: 'BatchResults', description: 'One entry per query, in the order of the request' });

const envelope = z.strictObject(
  { queries: z.array(z.unknown()) },
  {
    error: ({ code }) =>
      code === 'invalid_type' ? 'the body must be an object with the list "queries"' : undefined,
  },
);

/**
 * Returns the queries of a request, which are validated one by one so that each has its own error.
 * @throws {Fault} `invalid_argument` for a malformed, empty or oversized batch.
 */
export function queriesOf(body: unknown): readonly unknown[] {
  const { queries } = checkQuery(envelope, body);
  checkBatchSize(queries.length);
  return queries;
}

/** The id of a query, also of a query that is otherwise invalid. */
export function idOf(query: unknown): string | undefined {
  return z.object({ id }).safeParse(query).data?.id;
}

/** Raises the body limit of the route above the gateway's default. */
export function useBatchBodies(fastify: FastifyInstance): void {
  fastify.addHook('onRoute', (route) => {
    if (route.url === BATCH_PATH) route.bodyLimit = BODY_BYTES_MAX;
  });
}
