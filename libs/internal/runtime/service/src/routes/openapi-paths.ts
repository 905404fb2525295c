/** Converts declared routes to the `paths` that zod-openapi's `createDocument` accepts. */
import { z } from 'zod';
import {
  statusOf,
  type Content,
  type DeclaredRoute,
  type DocumentedResponse,
  type RouteDeclaration,
} from './route-declaration.ts';

const PATH_PARAMETER = /:(\w+)/g;

export interface OpenApiOptions {
  /** The schema of the app's error responses. */
  readonly problem: z.ZodType;
  /** Whether the document marks request bodies as required. Default: true. */
  readonly marksBodiesRequired?: boolean;
}

/** The route of an app's OpenAPI document, which does not list itself. */
export const OPENAPI_ROUTE = {
  get: 'openapi.json',
  right: 'read',
  id: 'getOpenApi',
  summary: 'Returns the OpenAPI document',
  status: 200,
  variants: () => [],
} satisfies RouteDeclaration;

export function openApiPaths(routes: readonly DeclaredRoute[], options: OpenApiOptions): Record<string, {}> {
  const paths: Record<string, object> = {};
  for (const route of routes) {
    for (const variant of route.variants?.(routes, route) ?? [{}]) {
      const documented = { ...route, ...variant };
      const path = documented.path.replaceAll(PATH_PARAMETER, '{$1}');
      paths[path] = { ...paths[path], [route.method]: operationOf(documented, options) };
    }
  }
  return paths;
}

function operationOf(route: DeclaredRoute, { problem, marksBodiesRequired = true }: OpenApiOptions): object {
  const { id, summary, query, headers, body, accepts } = route;
  const { params = stringParamsOf(route.path), failure = problemResponse(problem) } = route;
  const content = { ...(body && jsonContent(body)), ...accepts };
  const requestBody = marksBodiesRequired ? { required: true, content } : { content };
  return {
    operationId: id,
    summary,
    requestParams: { path: params, ...(query && { query }), ...(headers && { header: headers }) },
    ...((body ?? accepts) && { requestBody }),
    responses: { [statusOf(route)]: successResponse(route), ...(failure && { default: failure }) },
  };
}

function stringParamsOf(path: string): z.ZodObject {
  const names = path.match(PATH_PARAMETER) ?? [];
  return z.object(Object.fromEntries(names.map((name) => [name.slice(1), z.string()])));
}

function successResponse({ response, success }: DeclaredRoute): DocumentedResponse {
  if (response === undefined) return { description: 'Done', ...success };
  return { description: 'OK', content: jsonContent(response), ...success };
}

function problemResponse(schema: z.ZodType): DocumentedResponse {
  return { description: 'A coded fault', content: { 'application/problem+json': { schema } } };
}

function jsonContent(schema: z.ZodType): Content {
  return { 'application/json': { schema } };
}
