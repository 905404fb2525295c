import type { RouteRights } from '@ringwatch/service/nest';
import { API_PREFIX } from './prometheus/endpoints.ts';

/** What clients need for each route of a gateway. */
export const ROUTE_RIGHTS: RouteRights = {
  // The page and its files, which have no secrets: it asks who looks.
  'GET /*': 'open',
  'POST /api/v1/session': 'open',
  'DELETE /api/v1/session': 'open',
  'GET /api/*': 'unknown',
  'GET /api/v1/aggregate': 'read',
  // Counts all hosts.
  'GET /api/v1/cluster': 'read:*',
  'GET /api/v1/hosts': 'read',
  'GET /api/v1/hosts/:hostId': 'read',
  'GET /api/v1/labels': 'read',
  'GET /api/v1/latest': 'read',
  // Of others to who may operate only.
  'GET /api/v1/limits': 'read',
  'GET /api/v1/metric-names': 'read',
  'GET /api/v1/metrics': 'read',
  'GET /api/v1/openapi.json': 'read',
  'GET /api/v1/status': 'read',
  'DELETE /api/v1/hosts/:hostId': 'operate',
  // A POST to the Prometheus API only reads.
  [`GET ${API_PREFIX}*`]: 'read',
  [`POST ${API_PREFIX}*`]: 'read',
  'UPGRADE /live': 'read',
  'FRAME /live/ping': 'read',
  'FRAME /live/subscribe': 'read',
  'FRAME /live/unsubscribe': 'read',
};
