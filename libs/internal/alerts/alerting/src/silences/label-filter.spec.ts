import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { LabelFilter } from './label-filter.ts';

const LABELS = { instance: 'web-12', 'k8s.team': 'a, "b"', path: String.raw`C:\data` };

test.each([
  ['instance=web-12', true],
  ['{ instance = "web-12", }', true],
  ["instance!='web-12'", false],
  ['instance=~web', false],
  [String.raw`instance=~"web-\d+" path!~"D.*"`, true],
  [String.raw`"k8s.team"="a, \"b\""`, true],
  [String.raw`path=C:\data`, true],
  ['constructor=""', true],
])('%s matches: %s', (text, matches) => {
  expect(new LabelFilter(text).matches(LABELS)).toBe(matches);
});

test.each([
  ['', 'expected NAME'],
  ['a==b', 'expected NAME'],
  ['a=~', 'expected NAME'],
  ['a=b c', 'at "c"'],
  ['a=“b”', 'straight quotes'],
  ['a=~"("', 'regular expression of "a"'],
  ['a=~"(x?){900}"', 'limit 500'],
  ['a=b,'.repeat(65), 'limit is 64'],
  [' '.repeat(5_000), 'limit is 4096'],
])('an invalid filter is refused (%#)', (text, cause) => {
  expect(() => new LabelFilter(text)).toThrow(cause);
});

/** Quoted pairs must be read back unchanged, and mutated text must be read or refused with a fault. */
function fuzz(parse: (text: string) => LabelFilter): string | undefined {
  const random = new SeededRandom(1);
  const parts = [
    'a',
    'n',
    'u0041',
    '"',
    "'",
    '\\',
    ',',
    ' ',
    '\n',
    '\0',
    '=',
    '~',
    '!',
    '{',
    '}',
    '(',
    'é',
    '😀',
  ];
  const word = () =>
    Array.from({ length: randomBelow(random, 6) }, () => parts[randomBelow(random, parts.length)]).join('');
  for (let round = 0; round < 3_000; round++) {
    const pairs = [
      [word(), word()],
      [word(), word()],
    ];
    const text = pairs.map((pair) => pair.map((part) => JSON.stringify(part)).join('=')).join(', ');
    const read = parse(text).tests.map(({ name, value }) => [name, value]);
    if (JSON.stringify(read) !== JSON.stringify(pairs)) return `wrong matchers: ${text}`;
    const at = randomBelow(random, text.length);
    const mutated = text.slice(0, at) + word() + text.slice(at + 1);
    try {
      parse(mutated);
    } catch (error) {
      if ((error as { reason?: string }).reason !== 'matchers_invalid') return `wrong error: ${mutated}`;
    }
  }
  return undefined;
}

test('the fuzzer finds no fault, but finds planted bugs', () => {
  expect(fuzz((text) => new LabelFilter(text))).toBeUndefined();
  expect(fuzz((text) => new LabelFilter(text.replaceAll(',', ' ')))).toMatch(/^wrong matchers/);
  expect(fuzz((text) => new LabelFilter(text.replaceAll('\\\\n', '\\n')))).toMatch(/^wrong matchers/);
});
