import type { RouteRights } from '@ringwatch/service/nest';
import { API_PREFIX } from './prometheus/endpoints.ts';

/** The right that each route of the gateway needs. */
export const ROUTE_RIGHTS: RouteRights = {
  // The dashboard's files contain no secrets, and the dashboard itself prompts for a token.
  'GET /*': 'open',
  'POST /api/v1/session': 'open',
  'DELETE /api/v1/session': 'open',
  'GET /api/v1/session/oidc': 'open',
  'GET /api/v1/session/oidc/callback': 'open',
  'GET /api/v1/session/oidc/start': 'open',
  'GET /api/*': 'unknown',
  'GET /api/v1/aggregate': 'read',
  'POST /api/v1/batch': 'read',
  // The response counts all hosts.
  'GET /api/v1/cluster': 'read:*',
  'GET /api/v1/configuration': 'configure',
  'GET /api/v1/configuration/*': 'configure',
  'GET /api/v1/host': 'read',
  'GET /api/v1/hosts': 'read',
  'GET /api/v1/hosts/:hostId': 'read',
  'GET /api/v1/labels': 'read',
  'GET /api/v1/latest': 'read',
  // Only operators see the usage of other clients.
  'GET /api/v1/limits': 'read',
  'GET /api/v1/live/capabilities': 'read',
  'POST /api/v1/live/tickets': 'read',
  'GET /api/v1/metric-names': 'read',
  'GET /api/v1/metrics': 'read',
  'GET /api/v1/metrics/stream': 'read',
  'GET /api/v1/openapi.json': 'read',
  'GET /api/v1/status': 'read',
  'GET /api/v1/top': 'read',
  'DELETE /api/v1/host': 'operate',
  'DELETE /api/v1/hosts/:hostId': 'operate',
  // A POST to the Prometheus API only reads.
  [`GET ${API_PREFIX}*`]: 'read',
  [`POST ${API_PREFIX}*`]: 'read',
  'UPGRADE /live': 'read',
  'FRAME /live/ping': 'read',
  'FRAME /live/subscribe': 'read',
  'FRAME /live/unsubscribe': 'read',
};
