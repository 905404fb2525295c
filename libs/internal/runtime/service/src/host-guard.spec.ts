import { expect, test } from 'vitest';
import { foreignOriginRefusal, hostRefusal, originRefusal, siteRefusal } from './host-guard.ts';

test.each(['localhost:7301', 'LOCALHOST', '127.0.0.1:7301', '127.9.9.9', '[::1]:7301', '[::1]', undefined])(
  'a listener on loopback answers %s',
  (host) => {
    for (const listen of ['127.0.0.1', '::1', 'localhost']) expect(hostRefusal(listen, host)).toBeUndefined();
  },
);

test.each([
  'evil.example:7301',
  'localhost.evil.example',
  '127.0.0.1.evil.example',
  '192.168.0.7',
  '[::2]',
  '',
  'a b',
])('a listener on loopback refuses %j', (host) => {
  expect(hostRefusal('127.0.0.1', host)).toMatchObject({
    code: 'permission_denied',
    reason: 'host_not_allowed',
  });
});

test('a non-loopback listener accepts any host name', () => {
  for (const listen of ['0.0.0.0', '::', '10.0.0.1']) {
    expect(hostRefusal(listen, 'metrics.example')).toBeUndefined();
  }
});

test('a cross-site request may read but not write', () => {
  for (const site of ['cross-site', 'same-site'])
    expect(siteRefusal('POST', site)).toMatchObject({ reason: 'other_site' });
  for (const site of ['same-origin', 'none', undefined]) expect(siteRefusal('POST', site)).toBeUndefined();
  expect(siteRefusal('GET', 'cross-site')).toBeUndefined();
});

test.each([
  [{ cookie: 'a=b', host: 'monitor.example', origin: 'https://monitor.example' }, undefined],
  [{ cookie: 'a=b', host: 'monitor.example', origin: 'https://evil.example' }, 'other_site'],
  [{ cookie: 'a=b', host: 'monitor.example', origin: 'null' }, 'other_site'],
  [{ cookie: 'a=b', host: 'monitor.example' }, 'other_site'],
  [{ cookie: 'a=b', host: 'monitor.example', authorization: 'Bearer x' }, undefined],
  [{ host: 'monitor.example' }, undefined],
])('a write authenticated by cookie must come from the same origin: %j', (headers, reason) => {
  expect(originRefusal('DELETE', headers)?.reason).toBe(reason);
  expect(originRefusal('GET', headers)).toBeUndefined();
});

test('a write with a cookie is accepted from an allowed origin when a proxy has rewritten Host', () => {
  const headers = { cookie: 'a=b', host: '127.0.0.1', origin: 'https://ops.example' };
  expect(originRefusal('DELETE', headers, ['https://ops.example'])).toBeUndefined();
  expect(originRefusal('DELETE', headers, ['https://other.example'])?.reason).toBe('other_site');
});

test.each([
  [{ origin: 'http://evil.example' }, 'other_site'],
  [{ origin: 'http://monitor.lan:8080' }, 'other_site'],
  [{ origin: 'null' }, 'other_site'],
  [{ origin: 'http://evil.example', authorization: 'Basic eDp5' }, 'other_site'],
  [{ origin: 'http://evil.example', authorization: 'Bearer x' }, undefined],
  [{ origin: 'http://monitor.lan:7101' }, undefined],
  [{ origin: 'http://proxy.lan' }, undefined],
  [{ origin: 'https://other-proxy.lan', 'sec-fetch-site': 'same-origin' }, undefined],
  [{}, undefined],
])('without Sec-Fetch-Site, a write is judged by its Origin: %j', (given, reason) => {
  const headers = { host: 'monitor.lan:7101', ...given };
  expect(foreignOriginRefusal('POST', headers, ['http://proxy.lan'])?.reason).toBe(reason);
  expect(foreignOriginRefusal('GET', headers)).toBeUndefined();
});

test('a refusal names the variable that admits the host name, and that admits no other name', () => {
  const { detail } = hostRefusal('127.0.0.1', 'host.docker.internal:7301', []) ?? {};
  const allowed = /RINGWATCH_ALLOWED_HOSTS=(\S+)/.exec(detail ?? '')?.slice(1);
  expect(allowed).toEqual(['host.docker.internal']);
  for (const host of ['host.docker.internal:7301', 'HOST.docker.internal'])
    expect(hostRefusal('127.0.0.1', host, allowed)).toBeUndefined();
  for (const host of ['host.docker.internal.evil.example', 'a.host.docker.internal', ''])
    expect(hostRefusal('127.0.0.1', host, allowed)?.reason).toBe('host_not_allowed');
});

test.each([
  ['a b', []],
  ['evil.example', undefined],
])('the refusal of %j with the allowed hosts %j names only the loopback names', (host, allowed) => {
  expect(hostRefusal('127.0.0.1', host, allowed)?.detail).toMatch(/or localhost in the Host header$/);
});
