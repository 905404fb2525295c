import { problem } from '@ringwatch/query-frontend/response-schemas';
import { openApiPaths, type DeclaredRoute } from '@ringwatch/service/nest';
import { createDocument } from 'zod-openapi';

/** Builds the OpenAPI 3.1 document from the route declarations. */
export function openApiDocument(routes: readonly DeclaredRoute[]): object {
  return createDocument({
    openapi: '3.1.0',
    info: {
      title: 'ringwatch visualization gateway',
      version: '1',
      description: 'Queries over hosts and their reports. The WebSocket at /live provides live updates.',
    },
    paths: openApiPaths(routes, { problem, marksBodiesRequired: false }),
  });
}
