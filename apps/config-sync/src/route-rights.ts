import type { RouteRights } from '@ringwatch/service/nest';

/** The right that each route of config-sync requires. Documents and keys may contain passwords. */
export const ROUTE_RIGHTS: RouteRights = {
  'GET /api/v1/status': 'read',
  'GET /api/v1/openapi.json': 'read',
  'GET /api/v1/consumers': 'configure',
  'GET /api/v1/mode': 'configure',
  'PUT /api/v1/mode': 'configure:*',
  'GET /api/v1/config/*': 'configure',
  'PUT /api/v1/config/*': 'configure',
  'POST /api/v1/config/*': 'configure',
  'DELETE /api/v1/config/*': 'configure',
  'POST /api/v1/plan': 'configure',
  'POST /api/v1/apply': 'configure',
  // The embedded Consul. kv-rights.ts defines what each member may do there.
  'GET /v1/health/*': 'member or report',
  'GET /v1/*': 'member or operate',
  'PUT /v1/*': 'member or operate',
  'DELETE /v1/*': 'member or operate',
  'CALL /ringwatch.v1.ConfigService/*': 'configure',
  'CALL /ringwatch.v1.ConsumerService/*': 'member',
};

/** The query parameters of mutating routes. Administrative routes refuse all others. */
export const QUERY_PARAMETERS = {
  'PUT /api/v1/config/:family/:key': ['dryRun', 'allowBroken', 'reason'],
  'DELETE /api/v1/config/:family/:key': ['dryRun', 'reason'],
  'POST /api/v1/config/:family/:key/rollback': ['dryRun', 'allowBroken'],
};
