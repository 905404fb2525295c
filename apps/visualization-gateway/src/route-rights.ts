import { API_PREFIX } from '@ringwatch/query-frontend';
import type { RouteRights } from '@ringwatch/service/nest';

/** The rights of the routes that have no controller: the dashboard's files and the WebSocket. */
export const ROUTE_RIGHTS: RouteRights = {
  // The dashboard's files contain no secrets, and the dashboard itself prompts for a token.
  'GET /*': 'open',
  'GET /api/*': 'unknown',
  [`GET ${API_PREFIX}*`]: 'unknown',
  'UPGRADE /live': 'read',
  'FRAME /live/ping': 'read',
  'FRAME /live/subscribe': 'read',
  'FRAME /live/unsubscribe': 'read',
};
