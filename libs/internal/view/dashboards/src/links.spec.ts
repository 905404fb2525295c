import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { seedCount } from '../../../../../tools/services/seeds.mjs';
import { ALL, expandLink, withMacros, type Link, type LinkContext } from './index.ts';
import { unknownReferences } from './links.ts';
import { dashboardSchema, schemaError } from './schema.ts';

const options = (...values: string[]) => values.map((value) => ({ value }));
const variables = new Map([
  ['job', { options: options('a&b', 'c/d') }],
  ['pod', { options: options('x', 'y'), isAll: true }],
]);
const CONTEXT: LinkContext = {
  scope: withMacros(variables, { start: 1, end: 61, step: 15, scrapeInterval: 15 }),
  timeParams: 'range=6h',
  field: { name: 'CPU #1', type: 'number', values: [], labels: { instance: '[::1]:9100' } },
  value: 0.5,
  valueText: '50 %',
  frame: [
    { name: 'Name space', origin: 'namespace', type: 'text', values: ['one', 'kube?system'] },
    { name: 'runbook', type: 'text', values: ['', 'https://example.org/a?b=c'] },
  ],
  row: 1,
};
const hrefOf = (url: string, rest: Partial<Link> = {}) => expandLink({ url, ...rest }, CONTEXT)?.href;

test.each([
  ['/d/a?${job:queryparam}&${__url_time_range}', '/d/a?var-job=a%26b&var-job=c%2Fd&range=6h'],
  ['/d/a?var-other=$job&var-pod=${pod}', '/d/a?var-other=a%26b&var-other=c%2Fd&var-pod=%24__all'],
  ['/d/a?n=${__data.fields.namespace}', '/d/a?n=kube%3Fsystem'],
  ['/d/a?n=${__data.fields["Name space"]}&m=${__data.fields[0]}', '/d/a?n=kube%3Fsystem&m=kube%3Fsystem'],
  ['http://${__field.labels.instance}/?s=${__series.name}', 'http://[::1]:9100/?s=CPU%20%231'],
  ['/x?v=${__value.raw}&t=${__value.text}&from=$__from&p=[[pod]]', '/x?v=0.5&t=50%20%25&from=1000&p=x%2Cy'],
  ['${__data.fields.runbook}', 'https://example.org/a?b=c'],
  ['${__data.fields.runbook:raw}#top', 'https://example.org/a?b=c#top'],
  ['/x?$filter=${__field.labels.constructor}', '/x?$filter='],
])('%s expands to %s', (url, href) => {
  expect(hrefOf(url)).toBe(href);
});

test('a link adds the time range and the variables before its fragment, and keeps its own values', () => {
  const href = hrefOf('/d/a?var-job=own#top', { keepTime: true, keepVariables: true });
  expect(href).toBe(`/d/a?var-job=own&range=6h&var-pod=${encodeURIComponent(ALL)}#top`);
});

test('a title is plain text', () => {
  const link = { url: '/', title: '${__field.name} of $job' };
  expect(expandLink(link, CONTEXT)?.title).toBe('CPU #1 of a&b + c/d');
});

test('references that no click can fill are listed', () => {
  const url = '/?$job&${__value.text}&${__user.login}&$other&${__from:date}';
  expect(unknownReferences(url, CONTEXT.scope)).toEqual(['${__user.login}', '$other', '${__from:date}']);
});

test.each(['javascript:alert(1)', ' JaVa\tScript:$job', '\u0001javascript:1', 'data:text/html,a', 'blob:a'])(
  'the link %j is neither saved nor expanded',
  (url) => {
    expect(hrefOf(url)).toBeUndefined();
    expect(schemaError(dashboardSchema, { title: 'a', rows: [], links: [{ url }] })).toContain('links.0');
  },
);

test('no combination of a template and a value gives another scheme than http or https', async () => {
  const pieces = ['java', 'script', 'javascript:', ':', '/', '\\', '\n', '\t', ' ', '\0', '\uD800', 'data:'];
  const references = ['$v', '${v:raw}', '${__value.raw}', '${__value.text:raw}', '${__url_time_range}'];
  const textOf = (parts: string[]) =>
    fc.array(fc.constantFrom(...parts), { maxLength: 4 }).map((chosen) => chosen.join(''));
  await fc.assert(
    fc.property(textOf([...pieces, ...references]), textOf(pieces), (url, value) => {
      const scope = new Map([['v', { options: options(value) }]]);
      const href = expandLink({ url }, { scope, timeParams: '', value })?.href ?? '/';
      expect(new URL(href, 'http://page/').protocol).toBe('http:');
    }),
    { numRuns: seedCount('LINK_RUNS', { quick: 1_000, full: 20_000 }) },
  );
});
