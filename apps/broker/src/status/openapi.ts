import { openApiPaths, type DeclaredRoute } from '@ringwatch/service/nest';
import { createDocument } from 'zod-openapi';
import { problem } from '../rest-schemas.ts';

/** Builds the OpenAPI 3.1 document from the route declarations. */
export function openApiDocument(routes: readonly DeclaredRoute[]): object {
  return createDocument({
    openapi: '3.1.0',
    info: { title: 'ringwatch broker', version: '1', description: 'Ingest and administration.' },
    paths: openApiPaths(routes, { problem }),
  });
}
