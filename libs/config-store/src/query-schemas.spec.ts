import { expect, test } from 'vitest';
import { parseStorageAddress } from './query-schemas.ts';
import { RINGWATCH } from './ringwatch-namespace.ts';

test.each([
  ['db-1:8086', { scheme: undefined, host: 'db-1', port: 8086 }],
  ['https://vm.example/select/0/prometheus', { scheme: 'https', host: 'vm.example', port: 443 }],
  ['http://[::1]:9200', { scheme: 'http', host: '::1', port: 9200 }],
])('%s is a storage address', (address, endpoint) => {
  expect(parseStorageAddress(address)).toEqual(endpoint);
});

test.each([
  'http://user:secret@db:8086',
  'user:secret@db:8086',
  'http://db:8086/?p=secret',
  'http://db:8086/;p=secret',
  'http://db:8086#secret',
  'db',
  'db:0',
  'db:65536',
  'redis://db',
  'http://[:]:1',
])('%s is refused without being repeated', (address) => {
  expect(() => RINGWATCH.checkValue('query-storages', { type: 'influxdb', address })).toThrow(
    /^(?!.*secret).*address: /,
  );
});

test.each(['', '.', '..', '../a', 'a/b', '/a', 'a\\b', 'a\n', 'a\0', 'C:a'])(
  'the credentials name %j is refused',
  (credentials) => {
    expect(() => RINGWATCH.checkValue('query-storages', { type: 'a', address: 'a:1', credentials })).toThrow(
      'credentials',
    );
    expect(() =>
      RINGWATCH.checkValue('storage-clusters', { mode: 'standalone', addresses: ['a:1'], credentials }),
    ).toThrow('credentials');
  },
);
