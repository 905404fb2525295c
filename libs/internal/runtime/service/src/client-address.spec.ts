import { expect, test } from 'vitest';
import { isNetwork, TrustedProxies } from './index.ts';

const request = (remoteAddress: string, forwarded?: string) => ({
  socket: { remoteAddress },
  headers: forwarded === undefined ? {} : { 'x-forwarded-for': forwarded },
});

test.each([
  { title: 'no proxy is trusted', trusted: [], from: '10.0.0.1', forwarded: '1.1.1.1', client: '10.0.0.1' },
  { title: 'the proxy', trusted: ['10.0.0.1'], from: '10.0.0.1', forwarded: '1.1.1.1', client: '1.1.1.1' },
  {
    title: 'its network',
    trusted: ['10.0.0.0/8'],
    from: '10.9.9.9',
    forwarded: '1.1.1.1',
    client: '1.1.1.1',
  },
  {
    title: 'another address',
    trusted: ['10.0.0.1'],
    from: '10.0.0.2',
    forwarded: '1.1.1.1',
    client: '10.0.0.2',
  },
  // Entries that the client wrote precede the entries that the proxy appended.
  {
    title: 'a forged entry',
    trusted: ['10.0.0.1'],
    from: '10.0.0.1',
    forwarded: '9.9.9.9, 1.1.1.1',
    client: '1.1.1.1',
  },
  {
    title: 'two proxies',
    trusted: ['10.0.0.0/8'],
    from: '10.0.0.1',
    forwarded: '1.1.1.1,10.0.0.2',
    client: '1.1.1.1',
  },
  { title: 'garbage', trusted: ['10.0.0.1'], from: '10.0.0.1', forwarded: 'x, unknown', client: '10.0.0.1' },
  {
    title: 'a proxy that writes ports',
    trusted: ['10.0.0.0/8'],
    from: '10.0.0.1',
    forwarded: '1.1.1.1:50123, 10.0.0.2:80',
    client: '1.1.1.1',
  },
  {
    title: 'a proxy that writes IPv6 ports',
    trusted: ['10.0.0.1'],
    from: '10.0.0.1',
    forwarded: '[2001:db8::1]:50123',
    client: '2001:db8::1',
  },
  { title: 'no header', trusted: ['10.0.0.1'], from: '10.0.0.1', forwarded: undefined, client: '10.0.0.1' },
  { title: 'IPv6', trusted: ['fd00::/8'], from: 'fd00::1', forwarded: '2001:db8::1', client: '2001:db8::1' },
  {
    title: 'IPv4 in IPv6',
    trusted: ['127.0.0.1'],
    from: '::ffff:127.0.0.1',
    forwarded: '::ffff:1.1.1.1',
    client: '1.1.1.1',
  },
])('the client behind $title is $client', ({ trusted, from, forwarded, client }) => {
  expect(new TrustedProxies(trusted).clientOf(request(from, forwarded))).toBe(client);
});

test.each(['10.0.0.1', '10.0.0.0/8', '::1', 'fd00::/8', '0.0.0.0/0'])('%s is a network', (text) => {
  expect(isNetwork(text)).toBe(true);
  expect(() => new TrustedProxies([text])).not.toThrow();
});

test.each([
  '',
  'proxy',
  '10.0.0',
  '10.0.0.0/33',
  '10.0.0.0/',
  '10.0.0.0/8/8',
  '10.0.0.0/-1',
  'fd00::/129',
  '10.0.0.0/8.5',
])('%j is not a network', (text) => {
  expect(isNetwork(text)).toBe(false);
});
