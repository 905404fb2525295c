import { expect, test } from 'vitest';
import { splitHostChartUrl, splitLinks } from './annotation-links.ts';

test.each([
  ['https://runbooks.example/a_(b)', ['https://runbooks.example/a_(b)']],
  ['See http://a.example/x?y=1, or (HTTPS://b.example).', ['http://a.example/x?y=1', 'HTTPS://b.example']],
  ['<a href="https://a.example" onclick="alert(1)">', ['https://a.example']],
  ['javascript:alert(1)', []],
  [' java\nscript:alert(1)', []],
  ['data:text/html,<script>alert(1)</script>', []],
  ['//a.example /explore http://[', []],
])('the links of %j are %j, and its text is kept', (annotation, links) => {
  const parts = splitLinks(annotation);
  expect(parts.filter(({ isLink }) => isLink).map(({ text }) => text)).toEqual(links);
  expect(parts.map(({ text }) => text).join('')).toBe(annotation);
});

test.each([
  [
    'https://example.com/rw/hosts/a%20b?range=1h&chart=cpu',
    { path: '/hosts/a%20b', search: '?range=1h&chart=cpu' },
  ],
  ['/hosts/?range=1h&id=a%2Fb', { path: '/hosts/', search: '?range=1h&id=a%2Fb' }],
  ['https://inventory.example.com/hosts/a?tab=charts', undefined],
])("the chart URL %s opens %j on a host's page", (url, parts) => {
  expect(splitHostChartUrl(url)).toEqual(parts);
});
