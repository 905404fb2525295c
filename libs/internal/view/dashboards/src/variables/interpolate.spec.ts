import { compileMatcher, parse, selectorsOf } from '@ringwatch/promql';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { caseCount } from '../../../../../../tools/services/seeds.mjs';
import { importWithBug } from '../../../../../../tools/services/planted-bug.mjs';
import { interpolateQuery, interpolateText, type Selection } from './interpolate.ts';
import { withMacros } from './macros.ts';

const scopeWith = (values: string[], rest: Partial<Selection> = {}) =>
  new Map([['v', { options: values.map((value) => ({ value })), ...rest }]]);

const awkward = fc.string({
  unit: fc.constantFrom('"', "'", '`', '\\', '.', '*', '|', '(', '}', '\n', '#', '$v', 'a', 'é'),
  minLength: 1,
  maxLength: 4,
});

/** The real parser must find one matcher, which accepts exactly the selected values. */
function checkEscaping(interpolate: typeof interpolateQuery) {
  const places = fc.tuple(
    fc.constantFrom('=', '=~', ' =~ ', '!=', '!~'),
    fc.constantFrom('"', "'", '`'),
    fc.constantFrom('$v', '${v}', '[[v]]'),
  );
  const property = fc.property(
    places,
    fc.array(awkward, { minLength: 1, maxLength: 3 }),
    awkward,
    ([operator, mark, reference], values, other) => {
      const expr = interpolate(`# it's $v\nup{l${operator}${mark}${reference}${mark}}`, scopeWith(values));
      const matchers = selectorsOf(parse(expr))
        .flatMap((selector) => selector.matchers)
        .filter(({ name }) => name !== '__name__');
      expect(matchers).toHaveLength(1);
      for (const value of [...values, other])
        expect(compileMatcher(matchers[0]!)(value), 'wrong match').toBe(
          values.includes(value) !== operator.startsWith('!'),
        );
    },
  );
  return fc.assert(property, { numRuns: caseCount(1_000) });
}

test('a matcher selects exactly the values of its variable', async () => {
  await expect(checkEscaping(interpolateQuery)).resolves.toBeUndefined();
});

test.each([
  ['literalPattern(value)', 'value', /error parsing regexp|wrong match/],
  ['quote(text).slice(1, -1)', 'text', /parse error|wrong match/],
  ["literal.startsWith('`')", 'false', /wrong match/],
])('the property finds a bug in %s', async (from, to, violation) => {
  const buggy = await importWithBug<typeof import('./interpolate.ts')>(new URL('..', import.meta.url), [
    'variables/interpolate.ts',
    from,
    to,
  ]);
  await expect(checkEscaping(buggy.interpolateQuery)).rejects.toHaveProperty(
    'cause.message',
    expect.stringMatching(violation),
  );
});

test('outside a string, only the document may insert PromQL', () => {
  expect(interpolateQuery('sum by ($v) (x)', scopeWith(['a', 'b']))).toBe('sum by (a,b) (x)');
  expect(() => interpolateQuery('x[$v]', scopeWith(['1m]) or vector(1']))).toThrow(/outside quotes/);
  expect(interpolateQuery('x{$v}', scopeWith(['a="b"'], { isAuthored: true }))).toBe('x{a="b"}');
});

test('All uses its own value, a regex variable stays a pattern, and unknown names stay', () => {
  const all = scopeWith(['a'], { isAll: true, allValue: '.+' });
  expect(interpolateQuery('x{a="$v"}', all)).toBe('x{a=~".+"}');
  expect(interpolateText('$v costs $5', all)).toBe('All costs $5');
  expect(interpolateQuery('x{a=~"$v"}', scopeWith(['sd\\w"'], { isRegex: true }))).toBe(
    String.raw`x{a=~"sd\\w\""}`,
  );
  expect(interpolateQuery('label_replace(x, "a", "$1", "b", "(.*)$")', all)).toContain('"$1", "b", "(.*)$"');
});

test.each([
  [15, '15s 1m 1h 3600'],
  [120, '2m 2m15s 1h 3600'],
])('the macros follow a step of %i s', (step, expected) => {
  const scope = withMacros(new Map(), { start: 0, end: 3_600, step, scrapeInterval: 15 });
  expect(interpolateQuery('$__interval $__rate_interval $__range ${__range_s}', scope)).toBe(expected);
});
