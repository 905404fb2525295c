import { expect, test } from 'vitest';
import { formatHostPort, isLoopback, isWildcard, parseHostPort, toCanonicalHost } from './address.ts';

test.each([
  ['10.0.0.1:7102', '10.0.0.1'],
  ['broker_1.example.:7102', 'broker_1.example.'],
  ['[fd77::2]:7102', 'fd77::2'],
  ['[::ffff:10.0.0.1]:7102', '::ffff:10.0.0.1'],
  ['[fe80::1%eth0]:7102', 'fe80::1%eth0'],
])('%s has the host %s, and is formatted back', (address, host) => {
  expect(parseHostPort(address)).toEqual({ host, port: 7102 });
  expect(formatHostPort(host, 7102)).toBe(address);
});

test.each(['', 'a', ':1', 'a:', 'a:65536', '::1:7102', '[::1]', '[x]:1', 'http://a:1', 'u@a:1', 'a b:1'])(
  '"%s" is not host:port',
  (text) => expect(parseHostPort(text)).toBeUndefined(),
);

test('a host in brackets gets no second pair', () => {
  expect(formatHostPort('[::1]', 1)).toBe('[::1]:1');
});

test('every spelling of an address is recognised, and no name that resembles one', () => {
  expect(toCanonicalHost('[FD00:0::02]')).toBe('fd00::2');
  const loopback = ['LocalHost', '127.8.0.255', '::1', '[::1]', '0:0:0:0:0:0:0:1'];
  const wildcards = ['0.0.0.0', '::', '[::]', '::0'];
  const hosts = [...loopback, ...wildcards, '127.example', '127.0.0.1.example', '127.0.0.256', '::1]/[', ''];
  expect(hosts.filter(isLoopback)).toEqual(loopback);
  expect(hosts.filter(isWildcard)).toEqual(wildcards);
});
