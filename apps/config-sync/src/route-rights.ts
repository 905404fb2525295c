import type { RouteRights } from '@ringwatch/service/nest';

/** The rights of the embedded Consul and the gRPC methods. Documents and keys may contain passwords. */
export const ROUTE_RIGHTS: RouteRights = {
  // kv-rights.ts defines what each member may do in the embedded Consul.
  'GET /v1/health/*': 'member or report',
  'GET /v1/*': 'member or operate',
  'PUT /v1/*': 'member or operate',
  'DELETE /v1/*': 'member or operate',
  'CALL /ringwatch.v1.ConfigService/*': 'configure',
  'CALL /ringwatch.v1.ConsumerService/*': 'member',
  'CALL /ringwatch.v1.DashboardService/*': 'member',
};
