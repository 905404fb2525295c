import { expect, test } from 'vitest';
import { unknownVariableWarnings } from './unknown-variables.ts';

test.each([
  ['RINGWATCH_REDIS', 'RINGWATCH_REDIS_URL'],
  ['RINGWATCH_ACESS', 'RINGWATCH_ACCESS'],
  ['RINGWATCH_ACCESS_FILE', 'RINGWATCH_ACCESS'],
  ['RINGWATCH_CONSUL', 'RINGWATCH_CONSUL_URL'],
  ['RINGWATCH_DATADIR', 'RINGWATCH_DATA_DIR'],
  ['RINGWATCH_HTTP-PORT', 'RINGWATCH_HTTP_PORT'],
  ['RINGWATCH_LOG_LEVLE', 'RINGWATCH_LOG_LEVEL'],
  ['RINGWATCH_LABELS', 'RINGWATCH_LABEL'],
  ['ringwatch_redis_url', 'RINGWATCH_REDIS_URL'],
])('the warning for %s suggests %s and omits the value', (name, nearest) => {
  expect(unknownVariableWarnings({ [name]: 'secret' })).toEqual([
    `unknown environment variable ${name} is ignored; did you mean ${nearest}?`,
  ]);
});

test('variables of the caller, of tests and of other programs cause no warning', () => {
  const names = ['OWN', 'PEERS', 'SESSION_KEYS', 'HOST_ID', 'BROKER', 'INSTALL_MS', 'TEST_REDIS_URL'];
  const env = Object.fromEntries(names.map((name) => [`RINGWATCH_${name}`, '1']));
  const others = { PATH: '/bin', RINGWATCH_SWITCHED_OFF: '' };
  expect(unknownVariableWarnings({ ...env, ...others }, ['RINGWATCH_OWN'])).toEqual([]);
});

test('variables that Kubernetes sets for a Service cause no warning', () => {
  const names = ['SERVICE_HOST', 'SERVICE_PORT', 'SERVICE_PORT_GRPC', 'PORT', 'PORT_7102_TCP_ADDR'];
  const env = Object.fromEntries(names.map((name) => [`RINGWATCH_BROKER_${name}`, '1']));
  expect(unknownVariableWarnings({ ...env, RINGWATCH_GRCP_PORT: '1' })).toEqual([
    expect.stringMatching(/RINGWATCH_GRCP_PORT .* RINGWATCH_GRPC_PORT/),
  ]);
});
