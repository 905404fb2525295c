/** Health endpoints, sessions, cluster changes and the deletion of hosts. */
import type { App } from '../programs.ts';
import { httpCall, STATUS, TYPES, type Call } from './call.ts';
import { formatToken } from './system.ts';

const ANONYMOUS = { role: 'anonymous' } as const;

export function listHealthCalls(app: App): Call[] {
  return [
    httpCall(app, 'GET /livez', ANONYMOUS),
    httpCall(app, 'GET /readyz', { ...ANONYMOUS, ...STATUS }),
    httpCall(app, 'GET /metrics'),
    httpCall(app, 'GET /metrics', ANONYMOUS),
    httpCall(app, 'GET /metrics', { role: 'limited' }),
    httpCall(app, 'GET /metrics', { note: 'unknown token', headers: { authorization: 'Bearer unknown' } }),
    httpCall(app, 'GET /api/v1/unknown'),
  ];
}

export const OPERATION_CALLS: readonly Call[] = [
  httpCall('config-sync', 'GET /api/v1/status', STATUS),
  httpCall('broker', 'GET /', STATUS),
  httpCall('broker', 'GET /api/v1/status', STATUS),
  httpCall('broker', 'GET /api/v1/status', { role: 'limited' }),
  httpCall('broker', 'GET /api/v1/cluster', TYPES),
  httpCall('broker', 'GET /api/v1/cluster/join', STATUS),
  httpCall('broker', 'PUT /api/v1/cluster/moves/paused', TYPES),
  httpCall('broker', 'PUT /api/v1/cluster/moves/paused', { role: 'limited' }),
  httpCall('broker', 'DELETE /api/v1/cluster/moves/paused', TYPES),
  httpCall('broker', 'PUT /api/v1/cluster/moves/rate/fast'),
  httpCall('broker', 'PUT /api/v1/cluster/members/absent/weight/2'),
  httpCall('broker', 'POST /api/v1/cluster/members/absent/leave'),
  httpCall('broker', 'PUT /api/v1/cluster/version/999'),
  httpCall('broker', 'GET /api/v1/cluster/changes', TYPES),
  httpCall('broker', 'GET /api/v1/snapshots/absent'),
  httpCall('broker', 'GET /api/v1/backup', TYPES),
  httpCall('broker', 'GET /api/v1/hosts/web-1/refused'),
  httpCall('broker', 'GET /api/v1/hosts/web-1/storage', TYPES),
  httpCall('broker', 'POST /api/v1/reports', {
    note: 'no timestamp',
    body: { hostId: 'retired', metrics: { fans: 1 } },
  }),
  httpCall('broker', 'DELETE /api/v1/hosts/retired?unknown=1'),
  httpCall('broker', 'DELETE /api/v1/hosts/absent'),
  httpCall('visualization-gateway', 'DELETE /api/v1/hosts/web-1', { role: 'limited' }),
  httpCall('visualization-gateway', 'DELETE /api/v1/hosts/retired', TYPES),
  httpCall('visualization-gateway', 'GET /api/v1/hosts/retired'),
  httpCall('visualization-gateway', 'GET /', ANONYMOUS),
  httpCall('visualization-gateway', 'GET /api/v1/status', STATUS),
  httpCall('visualization-gateway', 'GET /api/v1/cluster', TYPES),
  httpCall('visualization-gateway', 'GET /api/v1/limits', STATUS),
  httpCall('visualization-gateway', 'GET /api/v1/live/capabilities', TYPES),
  httpCall('visualization-gateway', 'POST /api/v1/live/tickets'),
  httpCall('visualization-gateway', 'POST /api/v1/session', {
    ...ANONYMOUS,
    ...TYPES,
    body: { token: formatToken('limited') },
  }),
  httpCall('visualization-gateway', 'POST /api/v1/session', {
    ...ANONYMOUS,
    note: 'unknown token',
    body: { token: 'unknown' },
  }),
];
