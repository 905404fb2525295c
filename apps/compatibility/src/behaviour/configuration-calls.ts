/** Documents, dashboards, rules and silences. */
import { commandCall, httpCall, SINCE_0_2, STATUS, TYPES, type Call, type HttpOptions } from './call.ts';

const FLAG = '/api/v1/config/feature-flags/beta';
const ENABLED = { enabled: true };
const NEW_FLAG = { family: 'feature-flags', key: 'new', value: ENABLED };
const DASHBOARD = { title: 'Web servers', rows: [{ panels: [] }] };
const TARGET_DOWN = '/api/v1/config/alert-rules/RingwatchTargetDown';

function configSync(route: string, options?: HttpOptions): Call {
  return httpCall('config-sync', route, options);
}

function gateway(route: string, options?: HttpOptions): Call {
  return httpCall('visualization-gateway', route, options);
}

export const CONFIGURATION_CALLS: readonly Call[] = [
  configSync(`GET ${FLAG}`, { note: 'absent' }),
  configSync(`PUT ${FLAG}?dryRun=true`, { body: ENABLED }),
  configSync(`PUT ${FLAG}`, { body: ENABLED }),
  configSync(`PUT ${FLAG}`, { note: 'unchanged', body: ENABLED }),
  configSync(`PUT ${FLAG}`, { note: 'changed', body: { enabled: false } }),
  configSync(`PUT ${FLAG}`, { note: 'exists', body: ENABLED, headers: { 'if-none-match': '*' } }),
  configSync(`PUT ${FLAG}`, { note: 'other version', body: ENABLED, headers: { 'if-match': '"1-999"' } }),
  configSync(`PUT ${FLAG}`, { note: 'invalid', body: { enabled: 'yes' } }),
  configSync(`PUT ${FLAG}`, { note: 'malformed JSON', body: '{' }),
  configSync(`PUT ${FLAG}?unknown=1`, { body: ENABLED }),
  configSync(`PUT ${FLAG}`, { role: 'limited', body: ENABLED }),
  configSync(`GET ${FLAG}`),
  configSync(`GET ${FLAG}/history`, TYPES),
  configSync(`POST ${FLAG}/rollback`, { body: { version: '1-999' } }),
  configSync('GET /api/v1/config/feature-flags'),
  configSync('GET /api/v1/config/unknown'),
  configSync(`DELETE ${FLAG}`),
  configSync(`DELETE ${FLAG}`, { note: 'absent' }),
  configSync('PUT /api/v1/config/routes/web', {
    note: 'unknown storage',
    body: { hosts: '*', storageCluster: 'absent' },
  }),
  configSync('PUT /api/v1/config/alert-rules/broken', { body: { expression: 'sum(', severity: 'info' } }),
  configSync('POST /api/v1/plan', { body: { documents: [NEW_FLAG] } }),
  configSync('POST /api/v1/plan', { note: 'invalid', body: { documents: [{ ...NEW_FLAG, value: {} }] } }),
  configSync('POST /api/v1/apply', {
    body: { changes: [{ ...NEW_FLAG, action: 'create', version: '0-0' }] },
  }),
  configSync('GET /api/v1/mode'),
  configSync('PUT /api/v1/mode', { note: 'without Redis', body: { mode: 'redis-first' } }),
  configSync('GET /api/v1/consumers', STATUS),
  configSync('PUT /v1/kv/team/colour', { body: '"red"' }),
  configSync('PUT /v1/kv/team/colour?cas=0', { body: '"blue"' }),
  configSync('GET /v1/kv/team/colour', TYPES),
  configSync('GET /v1/kv/team/absent'),
  configSync('GET /v1/health/service/ringwatch-broker?passing', { ...STATUS, until: /Port/ }),
  configSync('PUT /api/v1/config/dashboards/web', { ...SINCE_0_2, body: DASHBOARD }),
  gateway('GET /api/v1/dashboards', { ...SINCE_0_2, ...TYPES }),
  gateway('GET /api/v1/dashboards/web', SINCE_0_2),
  gateway('GET /api/v1/dashboards/absent', SINCE_0_2),
  gateway('DELETE /api/v1/dashboards/web', { ...SINCE_0_2, role: 'limited' }),
  gateway('GET /api/v1/configuration', STATUS),
  gateway('GET /api/v1/configuration/feature-flags', { role: 'limited' }),
  gateway('GET /api/v1/silences', SINCE_0_2),
  gateway('POST /api/v1/silences', { ...SINCE_0_2, note: 'invalid', body: {} }),
  gateway('DELETE /api/v1/silences/absent', SINCE_0_2),
];

/** A document replaces the built-in rule, so that the alert about a down target fires at once. */
export const ALERT_CALLS: readonly Call[] = [
  configSync(`PUT ${TARGET_DOWN}`, {
    body: { expression: 'vector(1)', severity: 'warning', intervalMs: 1_000 },
  }),
  gateway('GET /prometheus/api/v1/alerts', { ...TYPES, until: /RingwatchTargetDown/ }),
  gateway('GET /prometheus/api/v1/rules?rule_name[]=RingwatchTargetDown', TYPES),
  gateway('GET /api/v1/alerts', { ...SINCE_0_2, ...STATUS }),
  httpCall('broker', 'GET /api/v1/status', {
    ...SINCE_0_2,
    ...STATUS,
    note: 'a target is down',
    until: /RingwatchTargetDown/,
  }),
  commandCall('health --json', { note: 'a target is down' }),
];
