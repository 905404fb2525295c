import { expect, test } from 'vitest';
import { formatRedisUrl, parseRedisUrl } from './index.ts';

const base = { isTls: false, database: 0, sentinel: {} };

test.each([
  ['redis://localhost', { ...base, mode: 'standalone', nodes: [{ host: 'localhost', port: 6_379 }] }],
  [
    'rediss://app:p%40ss%3Aword@[::1]:7000/3',
    {
      ...base,
      mode: 'standalone',
      isTls: true,
      nodes: [{ host: '::1', port: 7_000 }],
      database: 3,
      user: 'app',
      password: 'p@ss:word',
    },
  ],
  [
    'redis-sentinel://:secret@a,b:5000/2?sentinel-password=other#main',
    {
      ...base,
      mode: 'sentinel',
      nodes: [
        { host: 'a', port: 26_379 },
        { host: 'b', port: 5_000 },
      ],
      database: 2,
      password: 'secret',
      primary: 'main',
      sentinel: { password: 'other' },
    },
  ],
  [
    'redis://app@a?password-file=/run/secrets/redis',
    {
      ...base,
      mode: 'standalone',
      nodes: [{ host: 'a', port: 6_379 }],
      user: 'app',
      passwordFile: '/run/secrets/redis',
    },
  ],
  [
    'rediss://a?ca-file=ca.pem&cert-file=own.pem&key-file=key.pem&tls-min-version=1.2',
    {
      ...base,
      mode: 'standalone',
      isTls: true,
      nodes: [{ host: 'a', port: 6_379 }],
      tls: { caFile: 'ca.pem', certFile: 'own.pem', keyFile: 'key.pem', minVersion: '1.2' },
    },
  ],
  [
    'rediss-cluster://10.0.0.1:7000,10.0.0.2:7000',
    {
      ...base,
      mode: 'cluster',
      isTls: true,
      nodes: [
        { host: '10.0.0.1', port: 7_000 },
        { host: '10.0.0.2', port: 7_000 },
      ],
    },
  ],
])('%s', (url, address) => {
  expect(parseRedisUrl(url)).toEqual(address);
  expect(parseRedisUrl(formatRedisUrl(parseRedisUrl(url)))).toEqual(address);
});

test.each([
  'localhost:6379',
  'http://localhost:6379',
  'redis://',
  'redis://a,b',
  'redis://a:99999',
  'redis://a/x',
  'redis://a#main',
  'redis-sentinel://a,b',
  'redis-cluster://a/1',
  'redis-cluster://a,,b',
  'redis://a?family=6',
  'redis://a?ca-file=ca.pem',
  'rediss://a?ca-file=',
  'rediss://a?cert-file=own.pem',
  'rediss://a?tls-min-version=1.1',
  'redis://u:%zz@a',
  '',
])('%j is refused', (url) => {
  expect(() => parseRedisUrl(url)).toThrow(
    expect.objectContaining({ code: 'invalid_argument', reason: 'redis_url_invalid' }),
  );
});

test('an error never contains the password', () => {
  expect(() => parseRedisUrl('redis://u:secret@a b')).toThrow(
    expect.objectContaining({ detail: expect.not.stringContaining('secret') }),
  );
});

test.each(['redis://u:p@s@s@a:1', 'redis-cluster://u:p@s@s@a:1', 'redis-sentinel://u:p@s@s@a:1#main'])(
  'the password of %s ends at the last @',
  (url) => {
    expect(parseRedisUrl(url)).toMatchObject({
      user: 'u',
      password: 'p@s@s',
      nodes: [{ host: 'a', port: 1 }],
    });
  },
);

test.each([
  ['redis://u:x/secret@a', '/ as %2F'],
  ['redis://u:x#secret@a', '# as %23'],
  ['redis://u:x?secret@a', '? as %3F'],
  ['redis://u:1?secret@a', '? as %3F'],
  ['redis://u:%secret@a', '% as %25'],
  ['u:secret@a:6379', 'the scheme is missing'],
  ['unix:///nowhere/redis.sock', 'Unix sockets are not supported'],
])('the refusal of %s names the cause without the password', (url, cause) => {
  expect(() => parseRedisUrl(url)).toThrow(cause);
  expect(() => parseRedisUrl(url)).not.toThrow('secret');
});
