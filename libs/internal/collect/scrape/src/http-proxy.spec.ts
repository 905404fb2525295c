import { systemClock as clock } from '@ringwatch/kernel/system';
import { expect, test } from 'vitest';
import { getJson } from './discovery/polling.ts';
import { proxyAt, selectProxy } from './http-proxy.ts';
import { serve } from './prometheus/side-by-side.suite.ts';

test.each([
  ['', 'http://127.0.0.1', true],
  ['x', 'http://127.0.0.9', false],
  ['x', 'http://[::1]:9100', false],
  ['*', 'http://a', false],
  ['a.com, Foo.com', 'http://foo.com', false],
  ['foo.com', 'http://b.foo.com', false],
  ['foo.com', 'http://barfoo.com', true],
  ['.foo.com', 'http://foo.com', true],
  ['*.foo.com', 'http://b.foo.com', false],
  ['foo.com:443', 'https://foo.com', false],
  ['foo.com:443', 'http://foo.com', true],
  ['10.0.0.0/8', 'http://10.2.3.4', false],
  ['10.0.0.0/8,10.0.0.0/99', 'http://11.2.3.4', true],
  ['fd00::/8', 'http://[fd00::1]', false],
])('with no_proxy %j, %s uses the proxy: %s', (noProxy, url, isProxied) => {
  const proxy = selectProxy(new URL(url), proxyAt('http://proxy', noProxy));
  expect(proxy !== undefined).toBe(isProxied);
});

test('a request and its redirect to another origin both use the proxy', async () => {
  const address = await serve(({ url }, response) => {
    if (url === 'http://a.invalid/') response.writeHead(302, { location: 'http://b.invalid/x' });
    response.end(JSON.stringify(url));
  });
  const proxy = proxyAt(`http://${address}`, '');
  const { signal } = new AbortController();
  expect(await getJson('http://a.invalid', { proxy }, { clock, signal })).toBe('http://b.invalid/x');
});
