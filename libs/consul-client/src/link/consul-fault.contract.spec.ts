/** Checks how the errors of a real Consul map to faults. */
import { afterAll, expect, test } from 'vitest';
import { ConsulLink } from './consul-link.ts';
import { byPath, type PathRequest } from './npm-consul.ts';

const url = process.env['RINGWATCH_TEST_CONSUL_URL'] ?? '';
const link = new ConsulLink({ url: url || 'http://127.0.0.1:8500' });
afterAll(() => link.close());

const check = { Name: 'c', Interval: '10s' };
const faults: readonly (readonly [reason: string, code: string, request: PathRequest])[] = [
  ['consul_check_unknown', 'not_found', { path: '/agent/check/pass/none' }],
  ['consul_session_invalid', 'failed_precondition', { path: '/kv/a', query: { acquire: 'none' } }],
  ['consul_ttl_invalid', 'invalid_argument', { path: '/session/create', body: { TTL: '1s' } }],
  [
    'consul_scripts_disabled',
    'failed_precondition',
    { path: '/agent/check/register', body: { ...check, Args: ['true'] } },
  ],
  [
    'consul_filter_invalid',
    'invalid_argument',
    { method: 'GET', path: '/health/service/a', query: { filter: '(' } },
  ],
  ['consul_not_found', 'not_found', { path: '/agent/force-leave/none' }],
  ['consul_no_path', 'unavailable', { method: 'GET', path: '/catalog/services', query: { dc: 'none' } }],
  ['consul_bad_request', 'invalid_argument', { path: '/agent/service/register', body: {} }],
];

test.skipIf(url === '').each(faults)('%s is %s', async (reason, code, request) => {
  await expect(link.write(byPath({ method: 'PUT', ...request }))).rejects.toMatchObject({ reason, code });
});
