import { assert } from '@ringwatch/kernel';
import { checkQuery, typedKind, type Batchable, type TypedQuery } from '@ringwatch/query-frontend';
import { Route as ServiceRoute, type RouteDeclaration } from '@ringwatch/service/nest';
import type { z } from 'zod';

type GatewayRoute<Query extends z.ZodObject> = RouteDeclaration & {
  readonly query?: Query;
  /** Runs the query in a batch, where its kind is the last segment of the route's path. */
  readonly batch?: TypedQuery<z.output<Query>>;
};

/** Declares a route of the gateway. Validation resolves relative times and fails with `invalid_query`. */
export function Route<Query extends z.ZodObject>(declaration: GatewayRoute<Query>): MethodDecorator {
  const { id, query, batch } = declaration;
  const route: RouteDeclaration = { validate: checkQuery, ...declaration };
  if (batch === undefined) return ServiceRoute(route);
  assert(query !== undefined, `the route ${id} needs a query schema to run in a batch`);
  const batchable: RouteDeclaration & Batchable = {
    ...route,
    prepareBatched: typedKind<Query>(query, batch),
  };
  return ServiceRoute(batchable);
}
