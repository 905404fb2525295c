/** Each test imports variables, and checks the options or the query that result. */
import { expect, test } from 'vitest';
import {
  interpolateQuery,
  interpolateText,
  listingLimitOf,
  resolveVariables,
  scopeOf,
  withMacros,
} from '../index.ts';
import { importJson } from '../samples.suite.ts';

async function resolve(list: object[], values: string[] = [], hours = 6) {
  const { dashboard, notes } = importJson({ panels: [], templating: { list } });
  expect(notes).toEqual([]);
  const timing = { start: 0, end: hours * 3_600, step: 15, scrapeInterval: 15 };
  const resolved = await resolveVariables(dashboard.variables!, new Map(), timing, async (variable) =>
    values.slice(0, listingLimitOf(variable) + 1),
  );
  return { ...resolved.at(-1)!, scope: withMacros(scopeOf(resolved), timing) };
}

const QUERY = { type: 'query', name: 'v', query: 'label_values(job)', sort: 1 };

test.each([
  ['m{code=~"${v:pipe}"}', 'm{code=~"(4..|5..)"}'],
  ['m{code=~"${v:raw}"}', 'm{code=~"(4..|5..)"}'],
  ['m{code=~"$v"}', String.raw`m{code=~"(4\\.\\.|5\\.\\.)"}`],
  ['f("${v:text}", "${v:csv}", "${v:pipe}")', 'f("Client + Server", "4..,5..", "4..|5..")'],
  ['f(${v:doublequote}, ${v:singlequote})', `f("4..","5..", '4..','5..')`],
])('%s becomes %s', async (expr, expected) => {
  const current = { value: ['4..', '5..'] };
  const { scope } = await resolve([
    { type: 'custom', name: 'v', query: 'Client : 4..,Server : 5..', multi: true, current },
  ]);
  expect(interpolateQuery(expr, scope)).toBe(expected);
});

test.each(['"${v:raw}"', '"${v:pipe}"', '"${v:text}"', '${v:doublequote}'])(
  'a label cannot leave the string %s',
  async (reference) => {
    const { scope } = await resolve([QUERY], ['"} or x\\']);
    expect(interpolateQuery(`m{a=${reference}}`, scope)).toBe(String.raw`m{a="\"} or x\\"}`);
  },
);

test.each([
  [6, '10m'],
  [1, '5m'],
])('an automatic interval over %i h is %s', async (hours, expected) => {
  const variable = { type: 'interval', name: 'v', query: '1m', auto: true, auto_count: 30, auto_min: '5m' };
  const { scope, selection } = await resolve(
    [{ ...variable, current: { value: '$__auto_interval_v' } }],
    [],
    hours,
  );
  expect(interpolateQuery('increase(m[$v])', scope)).toBe(`increase(m[${expected}])`);
  expect(interpolateText('$v', new Map([['v', selection]]))).toBe(expected);
});

test.each([
  [{ regex: '/(\\w+)/g' }, ['b,a'], [{ value: 'a' }, { value: 'b' }]],
  [{ regex: '/(\\w+)/' }, ['b,a'], [{ value: 'b' }]],
  [{ regex: '/n=(?<text>\\w+)|id=(?<value>\\w+)/g' }, ['id=1,n=one'], [{ value: '1', text: 'one' }]],
  [{ sort: 0 }, ['b', 'a'], [{ value: 'b' }, { value: 'a' }]],
  [{ regex: '10000' }, Array.from({ length: 10_001 }, (_, i) => String(i)), [{ value: '10000' }]],
])('a query variable with %j has the options that Grafana has', async (given, values, options) => {
  expect(await resolve([{ ...QUERY, ...given }], values)).toMatchObject({ options, isTruncated: false });
});

test('an option may contain a variable, whose value does not become trusted', async () => {
  const list = [QUERY, { type: 'custom', name: 'db', query: '$v-db' }];
  expect((await resolve(list, ['shop'])).options).toEqual([{ value: 'shop-db' }]);
  const { scope } = await resolve(list, ['a) or (b']);
  expect(() => interpolateQuery('sum($db)', scope)).toThrow('outside quotes');
});

test('an option may be a macro', async () => {
  const { scope } = await resolve([{ type: 'custom', name: 'v', query: '$__rate_interval,5m' }]);
  expect(interpolateQuery('m[$v]', scope)).toBe('m[1m]');
});
