import { expect, test } from 'vitest';
import { toAddress } from './server-urls.ts';

test.each([
  ['redis://u:p%40@a:1/0?password-file=f', 'redis://a:1'],
  ['redis://a:1/10', 'redis://a:1/10'],
  ['redis-sentinel://:p@a:1,b:2/0?sentinel-password=p#main', 'redis-sentinel://a:1,b:2#main'],
  ['https://u:p@c:8501/', 'https://c:8501'],
  ['redis://0.redis:1', 'redis://0.redis:1'],
])('the address of %s is %s', (url, address) => {
  expect(toAddress(url)).toBe(address);
});
