/** The stream of reports in the gateway's OpenAPI document. */
import { z } from 'zod';
import type { ZodOpenApiPathsObject } from 'zod-openapi';
import { problem } from '../response-schemas.ts';
import { NDJSON_TYPE } from './report-lines.ts';
import { streamedReport, streamEnd, streamQuery } from './stream-schemas.ts';

export const STREAM_PATHS: ZodOpenApiPathsObject = {
  '/api/v1/metrics/stream': {
    get: {
      operationId: 'streamMetrics',
      summary: 'Streams the reports of many hosts in a range, by host id and then by time',
      requestParams: { query: streamQuery },
      responses: {
        '200': {
          description: 'One JSON object per line',
          content: { [NDJSON_TYPE]: { schema: z.union([streamedReport, streamEnd]) } },
        },
        default: {
          description: 'A coded fault',
          content: { 'application/problem+json': { schema: problem } },
        },
      },
    },
  },
};
