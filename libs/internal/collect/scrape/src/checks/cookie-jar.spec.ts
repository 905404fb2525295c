import { expect, test } from 'vitest';
import { CookieJar } from './cookie-jar.ts';

const CHECKED = new URL('https://www.shop.example');

test.each([
  ['http://shop.example', '', 'https://shop.example:8443/a', true],
  ['https://shop.example', '', 'https://www.shop.example', false],
  ['https://shop.example', 'Secure', 'https://shop.example', true],
  ['https://shop.example', 'Secure', 'http://shop.example', false],
  ['https://shop.example/a/b', '', 'https://shop.example/a/c', true],
  ['https://shop.example/a/b', '', 'https://shop.example/c', false],
  ['https://shop.example', 'Expires=0', 'https://shop.example', true],
  ['https://shop.example', 'Max-Age=9; Expires=Thu, 01 Jan 1970 00:00:01 GMT', 'https://shop.example', true],
  ['https://login.shop.example', 'Domain=.Shop.example', 'https://www.shop.example', true],
  ['https://www.other.example', 'Domain=other.example', 'https://login.other.example', true],
  ['https://shop.example', 'Domain=shop.example', 'https://workshop.example', false],
  ['https://other.example', 'Domain=shop.example', 'https://shop.example', false],
  ['https://www.example', 'Domain=example', 'https://other.example', false],
  ['https://a.co.example', 'Domain=co.example', 'https://b.co.example', false],
  ['https://a.co.example', 'Domain=co.example', 'https://a.co.example', true],
])('a cookie of %s with "%s" goes to %s: %s', (from, attributes, to, isSent) => {
  const jar = new CookieJar(CHECKED);
  jar.store(new URL(from), [`id=1; ${attributes}`], 1e12);
  expect(jar.headersFor(new URL(to))).toEqual(isSent ? { cookie: 'id=1' } : {});
});

test('cookies that are malformed or beyond a limit are ignored', () => {
  const jar = new CookieJar(CHECKED);
  const many = Array.from({ length: 101 }, (_, i) => `c${i}=1`);
  jar.store(CHECKED, ['', 'a', '=b', 'c=\x01', `d=${'e'.repeat(4_095)}`, ...many], 0);
  expect(jar.headersFor(CHECKED)).toEqual({ cookie: many.slice(0, 100).join('; ') });
});
