import type { RouteRights } from '@ringwatch/service/nest';

/** What clients need for each route of a broker. */
export const ROUTE_RIGHTS: RouteRights = {
  // Counts all hosts, as the next two do.
  'GET /': 'read:*',
  'GET /api/v1/status': 'read:*',
  'GET /api/v1/cluster': 'read:*',
  'GET /api/v1/openapi.json': 'read',
  'GET /api/v1/hosts/:hostId/refused': 'read',
  'POST /api/v1/reports': 'report',
  'DELETE /api/v1/hosts/:hostId': 'operate',
  'GET /api/v1/hosts/:hostId/storage': 'operate',
  'GET /api/v1/cluster/*': 'operate',
  'POST /api/v1/cluster/*': 'operate',
  'PUT /api/v1/cluster/*': 'operate',
  'DELETE /api/v1/cluster/*': 'operate',
  'GET /api/v1/recovery': 'operate',
  'POST /api/v1/recovery': 'operate',
  'POST /api/v1/snapshots': 'operate',
  'GET /api/v1/snapshots/:name': 'operate',
  'GET /api/v1/backup': 'operate',
  'GET /api/v1/backup/rollups': 'operate',
  'POST /api/v1/backup/rollups': 'operate',
  'PUT /api/v1/backup/restore-mode': 'operate',
  'DELETE /api/v1/backup/restore-mode': 'operate',
  'CALL /ringwatch.v1.IngestService/*': 'report',
  // A gateway answers those who may read some hosts.
  'CALL /ringwatch.v1.MonitorService/*': 'read:*',
  'CALL /ringwatch.v1.MonitorService/DeleteHost': 'operate',
  'CALL /ringwatch.v1.MonitorService/GetClientUses': 'operate',
  'CALL /ringwatch.v1.PeerService/*': 'member',
  // The cluster port, which takes the certificates of brokers only.
  'PATTERN /greet': 'member',
  'PATTERN /propose': 'member',
};

/** The query parameters of mutating routes. Administrative routes refuse all others. */
export const QUERY_PARAMETERS = { 'POST /api/v1/cluster/members/:id/leave': ['force'] };
