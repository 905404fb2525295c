import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { caseCount } from '../../../../../tools/services/seeds.mjs';
import { Fault } from '@ringwatch/kernel';
import {
  bareSeriesKey,
  canonicalSeriesKey,
  formatSeriesKey,
  isCounter,
  metricName,
  parseSeriesKey,
} from './series-key.ts';

/** Any valid name: a legacy name, or any text without control characters and line breaks. */
const anyName = fc
  .oneof(
    fc.stringMatching(/^[a-zA-Z_][a-zA-Z0-9_]{0,8}$/),
    fc.string({
      unit: fc.constantFrom('a', '.', '"', '\\', '{', '}', '=', ',', ' ', 'n', '1'),
      minLength: 1,
    }),
    fc.string({ unit: 'grapheme', minLength: 1, maxLength: 10 }),
  )
  .filter((name) => !['__proto__', '__name__'].includes(name) && !/[\p{Cc}\u2028\u2029]/u.test(name));

const anySeries = fc.record({
  name: anyName,
  labels: fc.dictionary(anyName, fc.string({ unit: 'binary' })),
});

const shown = (text: string): string =>
  JSON.stringify(text).replace(
    /[\x7f-\xff\u2028]/,
    (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

describe('series key', () => {
  test.each([
    ['sorted labels and no spaces', 'cpu{mode="user", cpu="0"}', 'cpu{cpu="0",mode="user"}'],
    ['no empty braces', 'load1{}', 'load1'],
    ['no trailing comma', 'up{a="b",}', 'up{a="b"}'],
    ['no spaces around anything in braces', 'up{ a = "b" , }', 'up{a="b"}'],
    ['no empty label', 'up{job=""}', 'up'],
    ['no empty label among other labels', 'up{job="",a="b"}', 'up{a="b"}'],
    ['a legacy name unquoted', '{"up",a="b"}', 'up{a="b"}'],
    ['a legacy name unquoted, without labels', '{"up"}', 'up'],
    ['a legacy label name unquoted', 'up{"a"="b"}', 'up{a="b"}'],
    ['a UTF-8 name in quotes', '{"disk.used.percent"}', '{"disk.used.percent"}'],
    ['a quoted name before the labels', '{code="200","a-b.c"}', '{"a-b.c",code="200"}'],
    ['a UTF-8 label name in quotes', 'up{"k8s.io/zone"="a"}', 'up{"k8s.io/zone"="a"}'],
    ['a bare dotted name in quotes', 'disk.used.percent', '{"disk.used.percent"}'],
    ['a bare dotted name with labels in quotes', 'a-b.c{code="200"}', '{"a-b.c",code="200"}'],
    ['a bare name in any script', 'größe der 主机 🖥', '{"größe der 主机 🖥"}'],
    ['a bare name that starts with a digit', '1load', '{"1load"}'],
    ['a bare name with quotes, escaped', 'a"b\\c', '{"a\\"b\\\\c"}'],
    ['the name taken from the __name__ label', '{__name__="a.b",c="d"}', '{"a.b",c="d"}'],
    ['a line break in a value, escaped', 'a{b="1\n2\\n3"}', 'a{b="1\\n2\\n3"}'],
  ])('has in its canonical form %s', (_title, text, canonical) => {
    expect(canonicalSeriesKey(text)).toBe(canonical);
    expect(canonicalSeriesKey(canonical)).toBe(canonical);
  });

  test.each([
    ['', 'there is no metric name'],
    ['{}', 'there is no metric name'],
    ['{a="b"}', 'there is no metric name'],
    ['{""}', 'a metric name is empty'],
    ['a{""="b"}', 'a label name is empty'],
    ['a{"b.c"}', 'there are two metric names'],
    ['{"a.b","c.d"}', 'there are two metric names'],
    ['a{__name__="b"}', 'there are two metric names'],
    ['a{b}', 'the label "b" has no value'],
    ['a{b=c}', 'a label value must be in double quotes'],
    ['a{b="c"d="e"}', 'items in braces must be separated by commas and end with a closing brace'],
    ['a{b="c"', 'items in braces must be separated by commas and end with a closing brace'],
    ['a{b="c}', 'a closing quote is missing'],
    ['a{b="c"}x', 'there is text after the closing brace'],
    ['a{b="\\x"}', 'a backslash must be followed by a backslash, a double quote or n'],
    ['a{', 'a name in braces must match [a-zA-Z_][a-zA-Z0-9_]* or be in double quotes'],
    ['a{1b="c"}', 'a name in braces must match [a-zA-Z_][a-zA-Z0-9_]* or be in double quotes'],
    ['{a.b}', 'a name in braces must match [a-zA-Z_][a-zA-Z0-9_]* or be in double quotes'],
    ['a{b.c="d"}', 'a name in braces must match [a-zA-Z_][a-zA-Z0-9_]* or be in double quotes'],
    ['a}', 'a closing brace has no matching opening brace'],
    ['"a.b"{c="d"}', 'a quoted name must be inside the braces'],
    ['a.b\ud800', 'it is not well-formed Unicode'],
    ['a{b="\udc00"}', 'it is not well-formed Unicode'],
    ['a\nb', 'a metric name has a control character or a line break'],
    ['{"a\\nb"}', 'a metric name has a control character or a line break'],
    ['a\u0000', 'a metric name has a control character or a line break'],
    ['a\u0085b', 'a metric name has a control character or a line break'],
    ['a\u2028b', 'a metric name has a control character or a line break'],
    ['a{"b\u0007"="c"}', 'a label name has a control character or a line break'],
  ])('%j is rejected: %s', (text, rule) => {
    expect(() => canonicalSeriesKey(text)).toThrow(
      expect.objectContaining({
        code: 'invalid_argument',
        reason: 'series_key_malformed',
        message: `[invalid_argument] series key ${shown(text)}: ${rule}`,
      }),
    );
  });

  test.each([
    ['a{b="1",b="2"}', 'series_key_duplicate_label'],
    ['a{b="1","b"=""}', 'series_key_duplicate_label'],
    ['__proto__', 'series_key_reserved'],
    ['{"__proto__"}', 'series_key_reserved'],
    ['__proto__{a="b"}', 'series_key_reserved'],
    ['a{__proto__="1"}', 'series_key_reserved'],
    ['a{"__proto__"="1"}', 'series_key_reserved'],
  ])('%j is rejected as %s', (text, reason) => {
    expect(() => canonicalSeriesKey(text)).toThrow(
      expect.objectContaining({ code: 'invalid_argument', reason }),
    );
  });

  test('is truncated in an error message', () => {
    expect(() => parseSeriesKey(`a{${'b'.repeat(10_000)}`)).toThrow(/^.{1,300}$/);
  });

  test('round-trips any names and label values, in canonical form', async () => {
    await fc.assert(
      fc.property(anySeries, ({ name, labels }) => {
        const key = formatSeriesKey(name, labels);
        const present = Object.fromEntries(Object.entries(labels).filter(([, value]) => value !== ''));
        const parsed = parseSeriesKey(key);
        expect(parsed.name).toBe(name);
        expect(Object.fromEntries(parsed.labels)).toEqual(present);
        expect(metricName(key)).toBe(name);
        expect(bareSeriesKey(key)).toBe(`${name}${formatSeriesKey('m', labels).slice(1)}`);
        expect(canonicalSeriesKey(key)).toBe(key);
        expect(key).not.toContain('\n');
      }),
    );
  });

  test('is equal for two series exactly when name and labels are', async () => {
    const nearby = fc.record({
      name: fc.constantFrom('a', 'a.b', 'a"', '"a"', 'a{', 'b'),
      labels: fc.dictionary(fc.constantFrom('b', 'b.c', '"'), fc.constantFrom('', 'b', '"', '\\', '\n', 'n')),
    });
    await fc.assert(
      fc.property(nearby, nearby, (a, b) => {
        const said = ({ name, labels }: typeof a): string =>
          JSON.stringify([name, ...(['b', 'b.c', '"'] as const).map((label) => labels[label] ?? '')]);
        expect(formatSeriesKey(a.name, a.labels) === formatSeriesKey(b.name, b.labels)).toBe(
          said(a) === said(b),
        );
      }),
      { numRuns: caseCount(1_000) },
    );
  });

  test('is either rejected or canonical after one pass, for any text', async () => {
    const char = fc.oneof(
      fc.constantFrom('a', '1', '.', '"', '\\', '{', '}', '=', ',', ' ', '\n', '\ud800', '="', '"}', '{"'),
      fc.string({ unit: 'binary', maxLength: 1 }),
    );
    await fc.assert(
      fc.property(fc.string({ unit: char, maxLength: 24 }), (text) => {
        let canonical: string;
        try {
          canonical = canonicalSeriesKey(text);
        } catch (error) {
          expect(error).toBeInstanceOf(Fault);
          return;
        }
        expect(canonicalSeriesKey(canonical)).toBe(canonical);
        expect(metricName(canonical)).toBe(parseSeriesKey(text).name);
      }),
      { numRuns: caseCount(5_000) },
    );
  });

  test('any text without braces, controls and lone surrogates is a name', async () => {
    const bare = fc
      .string({ unit: 'grapheme', minLength: 1 })
      .filter((text) => !/[{}\p{Cc}\u2028\u2029]/u.test(text));
    await fc.assert(
      fc.property(bare, (text) => {
        fc.pre(text !== '__proto__');
        expect(parseSeriesKey(text)).toEqual({ name: text, labels: [] });
      }),
    );
  });

  test('parsing a hostile key of 100 kB takes no more than a linear scan', () => {
    const hostile = `a{${'b="\\\\",'.repeat(15_000)}`;
    const quotes = `{"${'\\"'.repeat(50_000)}`;
    const startedMs = performance.now();
    expect(() => parseSeriesKey(hostile)).toThrow();
    expect(() => parseSeriesKey(quotes)).toThrow();
    expect(performance.now() - startedMs).toBeLessThan(1_000);
  });

  test('identifies counters by the metric name alone', () => {
    expect(isCounter('requests_total{code="200"}')).toBe(true);
    expect(isCounter('load{kind="x_total"}')).toBe(false);
    expect(isCounter('{"http.requests_total",code="200"}')).toBe(true);
    expect(isCounter('{"http.requests",kind="x_total"}')).toBe(false);
    expect(metricName('requests_total{code="200"}')).toBe('requests_total');
  });
});
