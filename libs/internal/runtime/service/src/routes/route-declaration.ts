import type { z } from 'zod';
import type { GuardedRoute } from '../nest/route-rights.ts';

export const METHODS = ['get', 'post', 'put', 'delete'] as const;
export type Method = (typeof METHODS)[number];

/** Returns the parsed value. @throws {Fault} `invalid_argument` if the value does not match the schema. */
export type Validator = (schema: z.ZodType, value: unknown) => unknown;

/** Schemas by media type. */
export type Content = Record<string, { readonly schema?: z.ZodType }>;

export interface DocumentedResponse {
  readonly description: string;
  readonly content?: Content;
  readonly headers?: z.ZodObject;
}

/** The part of a route that OpenAPI describes. */
export interface Operation {
  /** The OpenAPI `operationId`, and the key of the generated response type. */
  readonly id: string;
  readonly summary: string;
  /** The path parameters. Default: any string for each parameter. */
  readonly params?: z.ZodObject;
  /** An administrative change refuses every query parameter that this schema lacks. */
  readonly query?: z.ZodObject;
  /** Request headers. They are documented, and the handler validates them. */
  readonly headers?: z.ZodObject;
  /** The JSON request body. */
  readonly body?: z.ZodType;
  /** Request bodies that the handler decodes. */
  readonly accepts?: Content;
  /** The JSON response body. */
  readonly response?: z.ZodType;
  /** Default: 200 with a `response`, otherwise 204. */
  readonly status?: number;
  /** Overrides fields of the documented success response. */
  readonly success?: Partial<DocumentedResponse>;
  /** The documented error response, or null for none. Default: a problem document. */
  readonly failure?: DocumentedResponse | null;
}

/** The differences between a documented operation and its route. */
export type OperationVariant = Partial<Operation> & { readonly path?: string };

interface RouteOptions extends Operation {
  readonly right: Exclude<GuardedRoute['right'], 'member'>;
  /**
   * Validates the handler's `@Param()`, `@Query()` and `@Body()` arguments. Default: `validateRequest`. With
   * `in-handler`, the handler receives unvalidated values, and the declaration costs nothing per request.
   */
  readonly validate?: Validator | 'in-handler';
  /** A request that arrives too slowly gets a closed connection instead of 408, so its sender retries. */
  readonly closesOnTimeout?: boolean;
  /** Returns the operations that OpenAPI lists for the route, given all routes. Default: one, as declared. */
  readonly variants?: (routes: readonly DeclaredRoute[], route: DeclaredRoute) => readonly OperationVariant[];
}

/** The method is a key, and its value is the path below the controller's prefix: `get: 'hosts/:id'`. */
export type RouteDeclaration = RouteOptions & { [M in Method]: Readonly<Record<M, string>> }[Method];

export interface DeclaredRoute extends RouteOptions {
  readonly method: Method;
  /** The registered path, such as `/api/v1/hosts/:id`. */
  readonly path: string;
}

export function statusOf({ status, response }: Operation): number {
  return status ?? (response === undefined ? 204 : 200);
}
