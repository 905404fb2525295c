import { expect, test } from 'vitest';
import { formatRoute } from '../../route.ts';
import { resolveTarget } from './link-target.ts';

const HERE = new URL('http://gateway.example/dashboards/web');

test.each([
  ['d/abc/pods?var-a=1', '/d/abc/pods?var-a=1'],
  ['./d/abc?from=now-3h&to=now', '/d/abc?range=3h'],
  ['/d/abc?from=1764398000000&to=2025-11-29T07:00:00.000Z', '/d/abc?from=1764398000&to=1764399600'],
  ['?var-a=2', '/dashboards/web?var-a=2'],
])('%s opens the dashboard %s', (href, address) => {
  const { route } = resolveTarget(href, HERE);
  expect(route && formatRoute(route)).toBe(address);
});

test.each([
  ['https://wiki.example/d/abc?from=1764398000000', 'https://wiki.example/d/abc?from=1764398000000'],
  ['//wiki.example/d/abc', 'http://wiki.example/d/abc'],
  ['/.//wiki.example', 'http://gateway.example//wiki.example'],
  ['hosts/a', 'http://gateway.example/hosts/a'],
  ['https:', 'https:'],
])('%s loads the page %s', (given, href) => {
  expect(resolveTarget(given, HERE)).toEqual({ href });
});

test.each([
  ['/d/abc', '?from=100&to=200&compare=1d'],
  ['/d/abc?range=3h', '?range=3h&compare=1d'],
  ['//wiki.example/d/abc', ''],
])('on a paused page, %s gets the parameters %j', (given, search) => {
  const { href } = resolveTarget(given, new URL('?from=100&to=200&compare=1d', HERE));
  expect(new URL(href).search).toBe(search);
});
