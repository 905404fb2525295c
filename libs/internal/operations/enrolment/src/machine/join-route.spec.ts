import { expect, test } from 'vitest';
import { adviseOnRoute, findProxy, readProxyVariables } from './join-route.ts';

const SERVER = new URL('https://mon.example.com:7301');

test.each([
  [{}, undefined],
  [{ HTTP_PROXY: 'a:1' }, undefined],
  [{ HTTPS_PROXY: 'a:1' }, 'a:1'],
  [{ HTTPS_PROXY: 'a:1', https_proxy: 'http://b:1/' }, 'b:1'],
  [{ ALL_PROXY: 'https://c:1' }, 'c:1'],
  [{ ALL_PROXY: 'socks5://c:1' }, undefined],
  [{ HTTPS_PROXY: 'a:1', NO_PROXY: 'other.com' }, 'a:1'],
  [{ HTTPS_PROXY: 'a:1', NO_PROXY: 'other.com example.com' }, undefined],
  [{ HTTPS_PROXY: 'a:1', no_proxy: 'localhost, .mon.example.com' }, undefined],
  [{ HTTPS_PROXY: 'a:1', NO_PROXY: '*' }, undefined],
])('the variables %j select the proxy %s', (env, host) => {
  expect(findProxy(SERVER, readProxyVariables(env))?.host).toBe(host);
});

test.each([
  [{}, 'check the address and the firewall'],
  [{ HTTPS_PROXY: 'a:1', NO_PROXY: '*' }, 'check the address and the firewall'],
  [{ HTTPS_PROXY: 'http://me:secret@a:1' }, 'in the proxy a:1, or add mon.example.com to NO_PROXY'],
  [{ HTTPS_PROXY: 'socks5://me:secret@a:1' }, 'the proxy socks5://a:1 was not used'],
])('the advice for %j names the route, and no password', (env, expected) => {
  const advice = adviseOnRoute(SERVER, readProxyVariables(env));
  expect(advice).toContain(expected);
  expect(advice).not.toContain('secret');
});
