import * as fc from 'fast-check';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { caseCount } from '../../../../../../tools/services/seeds.mjs';
import { Fault } from '../fault.ts';
import { DEFAULT_JSON_LIMITS, findExceededLimit } from './json-limits.ts';
import { findSyntaxError } from './json-syntax.ts';
import { parseJson, parseJsonLines } from './parse-json.ts';

const source = 'the body';

afterEach(() => void vi.restoreAllMocks());

test.each([
  ['{\n  "a": 1,\n}', 'line 2, column 9: remove the trailing comma before "}"'],
  ['[1,\r\n2,]', 'line 2, column 2: remove the trailing comma before "]"'],
  ['{"a":1 "b":2}', 'line 1, column 8: expected ","'],
  ["{'a':1}", 'straight double quotes'],
  ['{“a”:1}', 'straight double quotes'],
  ['// note\n{}', 'JSON has no comments'],
  ['{"a":NaN}', 'column 6: expected a string in straight double quotes, a finite number'],
  ['{"a":"C:\\dir"}', 'column 6: a string has an invalid escape'],
  ['{"a":', 'but the text ends'],
  ['{}\n{}', 'line 2, column 1: text follows the first value'],
  [' ', 'it is empty'],
  ['[{"a":{"__proto__":1}}]', 'reserved key __proto__'],
  ['{"\\u005f_proto__":1}', 'reserved key __proto__'],
])('%j is refused: %s', (text, message) => {
  expect(() => parseJson(text, { source })).toThrow(message);
});

test('an error does not quote the input', () => {
  const parse = (): unknown => parseJson('{"key": s3cret}', { source });
  expect(parse).toThrow('column 9: expected a string');
  expect(parse).not.toThrow('s3cret');
});

test('brackets that the depth check takes for a string do not overflow the stack', () => {
  expect(() => parseJson(`["\n${'['.repeat(100_000)}"]`, { source })).toThrow('no closing quote');
});

test.each([
  ['too_many_items', `[${'{},'.repeat(2_700_000)}{}]`],
  ['too_many_items', `[${'0,'.repeat(200_000)}0]`],
  ['too_deep', '['.repeat(8_000_000)],
  ['too_deep', '{"a":'.repeat(1_000_000)],
])('an oversized text is refused as %s without parsing', (reason, text) => {
  const parse = vi.spyOn(JSON, 'parse');
  expect(() => parseJson(text, { source })).toThrow(expect.objectContaining({ reason }));
  expect(() => parseJsonLines(text, { source })).toThrow(expect.objectContaining({ reason }));
  expect(parse).not.toHaveBeenCalled();
});

test('NDJSON may have blank lines, any line ending and the BOM of a concatenated file', () => {
  expect(parseJsonLines('1\r\n\r\n {"a":"\u2028"} \r\uFEFF[]\n', { source })).toEqual([
    1,
    { a: '\u2028' },
    [],
  ]);
  expect(() => parseJsonLines('1\n\n {"a":}\n', { source })).toThrow('line 3, column 7');
  expect(() => parseJsonLines('\n', { source })).toThrow('is empty');
});

test('the record limit applies to a top-level array and to NDJSON lines', () => {
  const records = { max: 2, fault: () => new Fault('invalid_argument', 'too many records') };
  const options = { source, limits: { ...DEFAULT_JSON_LIMITS, records } };
  expect(parseJson('[[1,2,3],2]', options)).toHaveLength(2);
  expect(parseJson('{"a":1,"b":2,"c":3}', options)).toHaveProperty('c');
  expect(() => parseJson('[1,2,3]', options)).toThrow('too many records');
  expect(() => parseJsonLines('1\n2\n3', options)).toThrow('too many records');
});

describe('fuzzing against JSON.parse', () => {
  const RUNS = { seed: 20_260_131, numRuns: caseCount(4_000) };
  const tricky = fc.string({ unit: fc.constantFrom(...'"\\[]{},: a\n'.split('')), maxLength: 5 });
  const validText = fc
    .tuple(
      fc.oneof(
        fc.jsonValue({ maxDepth: 3 }),
        fc.array(fc.dictionary(tricky, fc.oneof(tricky, fc.array(tricky)))),
      ),
      fc.constantFrom('', '\t'),
    )
    .map(([value, indent]) => JSON.stringify(value, undefined, indent).replaceAll(/\[\]$/gm, '[ ]'));
  const insertion = fc.constantFrom('', '\\u12', 'null', ...'"\\[]{},:0-+.eE \n\t\f\0\u00A0'.split(''));
  const mutatedText = fc.tuple(validText, fc.nat(), fc.nat(2), insertion).map(([text, at, cut, inserted]) => {
    const offset = at % (text.length + 1);
    return text.slice(0, offset) + inserted + text.slice(offset + cut);
  });

  function isJson(text: string): boolean {
    try {
      JSON.parse(text);
      return true;
    } catch {
      return false;
    }
  }

  /** The smallest limits that admit `value`. */
  function measure(value: unknown): Record<'depthMax' | 'itemsMax' | 'containersMax' | 'lengthMax', number> {
    if (typeof value !== 'object' || value === null)
      return { depthMax: 0, itemsMax: 0, containersMax: 0, lengthMax: 0 };
    const children = Object.values(value).map(measure);
    return {
      depthMax: 1 + Math.max(0, ...children.map((child) => child.depthMax)),
      itemsMax: children.reduce((sum, child) => sum + 1 + child.itemsMax, 0),
      containersMax: children.reduce((sum, child) => sum + child.containersMax, 1),
      lengthMax: Math.max(children.length, ...children.map((child) => child.lengthMax)),
    };
  }

  /** Returns whether the predicate was false for some text. An exception is not a refutation. */
  async function isRefuted(property: fc.Property<[string]>): Promise<boolean> {
    const failure = await fc.assert(property, RUNS).catch((error: Error) => error);
    if (failure === undefined) return false;
    expect(String(failure.cause)).toContain('Property failed by returning false');
    return true;
  }

  const syntaxFails = (scan: typeof findSyntaxError): Promise<boolean> =>
    isRefuted(fc.property(mutatedText, (text) => (scan(text) === undefined) === isJson(text)));

  const limitsFail = (scan: typeof findExceededLimit): Promise<boolean> =>
    isRefuted(
      fc.property(validText, (text) => {
        const exact = measure(JSON.parse(text));
        const isTight = ([limit, max]: [string, number]): boolean =>
          max === 0 || scan(text, { ...exact, [limit]: max - 1 })?.limit === limit;
        return scan(text, exact) === undefined && Object.entries(exact).every(isTight);
      }),
    );

  test(
    `the syntax scanner accepts exactly the valid texts (seed ${RUNS.seed})`,
    { timeout: 60_000 },
    async () => {
      expect(await syntaxFails(findSyntaxError)).toBe(false);
    },
  );

  test(`the limit scanner counts exactly (seed ${RUNS.seed})`, { timeout: 60_000 }, async () => {
    expect(await limitsFail(findExceededLimit)).toBe(false);
  });

  test('the fuzzers find planted bugs', { tags: ['full'], timeout: 60_000 }, async () => {
    const allowsTrailingComma = (text: string) => findSyntaxError(text.replace(/,\s*\]/, ']'));
    const allowsFormFeed = (text: string) => findSyntaxError(text.replaceAll('\f', ' '));
    expect(await syntaxFails(allowsTrailingComma)).toBe(true);
    expect(await syntaxFails(allowsFormFeed)).toBe(true);
    // The first bug ignores escapes. The second misreads a string that ends in a backslash.
    expect(await limitsFail((text, limits) => findExceededLimit(text.replaceAll('\\', '/'), limits))).toBe(
      true,
    );
    expect(await limitsFail((text, limits) => findExceededLimit(text.replaceAll('\\"', '\\/'), limits))).toBe(
      true,
    );
  });
});
