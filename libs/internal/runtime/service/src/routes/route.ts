import { applyDecorators, Delete, Get, HttpCode, Post, Put, SetMetadata, UsePipes } from '@nestjs/common';
import { assert } from '@ringwatch/kernel';
import {
  METHODS,
  statusOf,
  type DeclaredRoute,
  type Method,
  type RouteDeclaration,
} from './route-declaration.ts';
import { validationPipeOf } from './validation.ts';

/** The metadata key of a handler's routes. Their paths lack the controller's prefix. */
export const ROUTES_METADATA = 'ringwatch:routes';

const MAPPINGS = { get: Get, post: Post, put: Put, delete: Delete };

/**
 * Declares the HTTP route of a handler. Routing, the required right, validation, OpenAPI and the clients'
 * response types derive from the declaration.
 *
 * Several routes may share a handler if they have the same method and status, and the handler validates them.
 */
export function Route(...declarations: readonly RouteDeclaration[]): MethodDecorator {
  const routes = declarations.map(toRoute);
  const first = routes[0];
  assert(first !== undefined, 'a handler has at least one route');
  const status = statusOf(first);
  const canShare = (route: DeclaredRoute): boolean =>
    route.method === first.method && statusOf(route) === status && route.validate === 'in-handler';
  assert(routes.length === 1 || routes.every(canShare), `the route ${first.id} cannot share its handler`);
  const paths = routes.map(({ path }) => path);
  const decorators = [MAPPINGS[first.method](paths), HttpCode(status), SetMetadata(ROUTES_METADATA, routes)];
  const pipe = validationPipeOf(first);
  if (pipe !== undefined) decorators.push(UsePipes(pipe));
  return applyDecorators(...decorators);
}

function toRoute(declaration: RouteDeclaration): DeclaredRoute {
  assert(declaration.right !== undefined, `the route ${declaration.id} declares no required right`);
  const paths: Partial<Record<Method, string>> = declaration;
  const routes = METHODS.flatMap((method) => {
    const path = paths[method];
    return path === undefined ? [] : [{ ...declaration, method, path }];
  });
  const route = routes[0];
  assert(route !== undefined && routes.length === 1, `the route ${declaration.id} must have one method`);
  return route;
}
