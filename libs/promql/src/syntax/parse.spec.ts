import { Fault } from '@ringwatch/kernel';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { caseCount } from '../../../../tools/services/seeds.mjs';
import {
  evaluate,
  format,
  MemorySource,
  parse,
  ParseError,
  parseSelector,
  type Expression,
} from '../index.ts';

test.each(
  [
    ['', '1:1: parse error: no expression found'],
    ['sum(', '1:5: parse error: unexpected end of input'],
    [
      'a +\n  rate(b)',
      '2:8: parse error: expected type range vector in call to function "rate", got instant vector',
    ],
    ['a{b=c}', '1:5: parse error: unexpected "c" in label matching, expected a string'],
    ['{a=~".*"}', '1:1: parse error: vector selector must contain at least one non-empty matcher'],
    ['a{b=~"(x"}', '1:3: parse error: error parsing regexp'],
    ['a{b=~"\\."}', 'unknown escape sequence'],
    ['a{__name__="b"}', 'metric name must not be set twice'],
    ['1 > 2', 'comparisons between scalars must use BOOL modifier'],
    ['a and 1', 'set operator "and" not allowed'],
    ['a[5x]', 'bad number or duration syntax: "5x"'],
    ['a[0s]', 'duration must be greater than 0'],
    ['sum(a)[5m]', '1:7: parse error: ranges only allowed for vector selectors'],
    ['a offset 1m offset 1m', 'offset may not be set multiple times'],
    ['topk(a)', 'expected 2, got 1'],
    ['constructor(a)', 'unknown function with name "constructor"'],
    ['limitk(1, a)', 'experimental'],
    ['('.repeat(100_000), 'nested more than 500 levels'],
    ['a' + '+a'.repeat(600), 'nested more than 500 levels'],
    [`a[1${'+1'.repeat(50_000)}]`, 'nested more than 500 levels'],
    ['a'.repeat(300_000), 'the limit is 262144'],
  ].map(([text, message]) => ({ text: text as string, message })),
)('an error says: $message', ({ text, message }) => {
  expect(() => parse(text)).toThrow(ParseError);
  expect(() => parse(text)).toThrow(message);
});

test('the deepest allowed expressions can be evaluated and formatted', async () => {
  const source = new MemorySource().add({ __name__: 'a' }, [[0, 1]]);
  for (const [text, expected] of [
    ['a' + '+a'.repeat(498), 499],
    [`${'abs('.repeat(498)}a${')'.repeat(498)}`, 1],
  ] as const) {
    const { value } = await evaluate(parse(text), { source, time: 0 });
    expect(format(parse(text)).replaceAll(/\s/g, '')).toBe(text);
    expect('series' in value && value.series[0]?.values[0]).toBe(expected);
  }
});

test.each([
  ['SUM(a{z="1",b!~\'x\'}offset 90s)BY(c)', 'sum by (c) (a{b!~"x",z="1"} offset 1m30s)'],
  ['a/on(b)group_left c # note', 'a / on (b) group_left () c'],
  ['rate({"a.b"}[300] @ 10)[1h:]', 'rate({__name__="a.b"}[5m] @ 10.000)[1h:]'],
  [`sum(${'a'.repeat(60)}+${'b'.repeat(60)})`, `sum(\n    ${'a'.repeat(60)}\n  +\n    ${'b'.repeat(60)}\n)`],
])('%s is formatted', (text, formatted) => {
  expect(format(parse(text))).toBe(formatted);
});

test('a series selector has no range and no operator', () => {
  expect(parseSelector('a{b="c"}')).toHaveLength(2);
  for (const text of ['a[5m]', 'a + b', '', '{}']) expect(() => parseSelector(text)).toThrow(ParseError);
});

describe('fuzzing', () => {
  const { expression } = fc.letrec<{ expression: string; vector: string; scalar: string }>((tie) => {
    const of = (...parts: (string | fc.Arbitrary<string>)[]) =>
      fc
        .tuple(
          ...parts.map((part) => (typeof part === 'string' ? fc.constantFrom(...part.split('|')) : part)),
        )
        .map((all) => all.join(' '));
    const [vector, scalar, depth] = [tie('vector'), tie('scalar'), { maxDepth: 3, depthIdentifier: 'node' }];
    const selector = of('a|b{x="1"}|{x=~"\\\\d\\n?"}|{"é.f",x!="\\""}');
    const modifier = '||offset 1m|offset -(1m*2)|@ 30|@ end() offset 5s';
    return {
      expression: fc.oneof(vector, scalar),
      scalar: fc.oneof(
        depth,
        of('1|0.5|-2|NaN|Inf|1m|1e21|time()'),
        of('scalar(', vector, ')'),
        of('(', scalar, '+|-|*|^|> bool', scalar, ')'),
      ),
      vector: fc.oneof(
        depth,
        of(selector, modifier),
        of('rate(|last_over_time(|deriv(|absent_over_time(', selector, '[1m]|[1m+5s]', modifier, ')'),
        of('avg_over_time((', vector, ')', '[2m:]|[1m:7s]', modifier, ')'),
        of('sum|max by (x)|stddev without (x)', '(', vector, ')'),
        of('topk(|quantile(|histogram_quantile(', scalar, ',', vector, ')'),
        of(vector, '+|/|^|==|< bool|or|unless|and on (x)|* ignoring (x) group_left', '(', vector, ')'),
        of('-|+|abs|timestamp|sort', '(', vector, ')'),
        of(vector, '*|>', scalar),
      ),
    };
  });
  const junk = fc.oneof(
    fc.constantFrom(...'(){}[]:,"\'`\\@-#\n.0e'.split(''), 'by', 'offset', ''),
    fc.string({ unit: 'binary', maxLength: 2 }),
  );
  const mutated = fc
    .tuple(expression, fc.array(fc.tuple(fc.nat(), fc.nat(3), junk), { maxLength: 2 }))
    .map(([text, edits]) =>
      edits.reduce(
        (all, [at, cut, put]) =>
          all.slice(0, at % (all.length + 1)) + put + all.slice((at % (all.length + 1)) + cut),
        text,
      ),
    );
  const source = new MemorySource();
  for (const labels of [{ __name__: 'a' }, { __name__: 'b', x: '1' }, { __name__: 'é.f', x: '2' }] as Record<
    string,
    string
  >[])
    source.add(
      labels,
      Array.from({ length: 40 }, (_, i) => [i * 9_000, (i * i) % 17] as const),
    );
  const outcomeOf = (tree: Expression) =>
    evaluate(tree, { source, time: 200_000, limits: { stepsMax: 100 } }).then(
      ({ value }) => value,
      (error: unknown) => (error instanceof Fault ? error.reason : Promise.reject(error)),
    );

  /** Any text gives a `ParseError` or a tree, and the formatted tree evaluates to the same result. */
  function fuzz(parseText: typeof parse, formatTree: typeof format, numRuns: number): Promise<void> {
    const property = fc.property(mutated, async (text) => {
      let tree: Expression;
      try {
        tree = parseText(text);
      } catch (error) {
        if (error instanceof ParseError) return;
        throw error;
      }
      expect(await outcomeOf(parseText(formatTree(tree))), 'changed meaning').toEqual(await outcomeOf(tree));
    });
    return fc.assert(property, {
      seed: Number(process.env['SEED'] ?? 1),
      numRuns,
      endOnFailure: true,
      noDefaultPlugins: true,
      plugins: [fc.defaultReporter({ includeErrorInReport: true })],
    });
  }

  test('no text crashes the parser or the evaluator, and formatting keeps the meaning', async () => {
    await expect(fuzz(parse, format, caseCount(2_000))).resolves.toBeUndefined();
  });

  test.each<[string, typeof parse, typeof format, string]>([
    [
      'an escape crashes the parser',
      (text) => (/\\[^\\"dn]/.test(text) ? JSON.parse('') : parse(text)),
      format,
      'Unexpected end of JSON input',
    ],
    [
      'the sign of an offset is lost',
      parse,
      (tree) => format(tree).replaceAll('offset -', 'offset '),
      'changed meaning',
    ],
    [
      '`without` is printed as `by`',
      parse,
      (tree) => format(tree).replaceAll('without', 'by'),
      'changed meaning',
    ],
  ])('it finds the planted bug: %s', { tags: ['full'] }, async (_, parseText, formatTree, violation) => {
    await expect(fuzz(parseText, formatTree, 2_000)).rejects.toThrow(violation);
  });
});
