import { expect, test } from 'vitest';
import { mayMember } from './kv-rights.ts';

test.each([
  ['broker', 'GET /v1/kv/ringwatch/config/?recurse', true],
  ['broker', 'PUT /v1/kv/ringwatch/founding?cas=0', true],
  ['broker', 'PUT /v1/kv/ringwatch%2Ffounding?cas=0', true],
  ['gateway', 'PUT /v1/agent/service/register', true],
  ['gateway', 'PUT /v1/agent/check/update/a', true],
  ['gateway', 'PUT /v1/kv/ringwatch/founding', false],
  ['gateway', 'PUT /v1/agent/maintenance?enable=true', false],
  ['broker', 'PUT /v1/kv/anything', false],
  ['broker', 'DELETE /v1/kv/ringwatch/founding?recurse', false],
  ['broker', 'PUT /v1/kv/ringwatch/config/storage-clusters/main', false],
  ['broker', 'PUT /v1/kv/%72ingwatch%2Fconfig/access/rules', false],
  ['broker', 'PUT /v1/%6bv/ringwatch/config/access/rules', false],
  ['gateway', 'DELETE /v1/kv/ring?recurse', false],
  ['gateway', 'DELETE /v1/kv/?recurse', false],
  ['operator', 'PUT /v1/txn', false],
  ['agent', 'GET /v1/health/service/ringwatch-broker?index=7', true],
  ['agent', 'GET /v1/kv/ringwatch/config/access/rules', false],
  ['agent', 'PUT /v1/agent/service/register', false],
])('a certificate with the role %s authorizes %s: %s', (role, line, may) => {
  const [method = '', path = ''] = line.split(/[ ?]/);
  expect(mayMember(role, { method, path })).toBe(may);
});
