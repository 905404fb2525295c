import * as fc from 'fast-check';
import { RE2JS } from 're2js';
import { expect, test } from 'vitest';
import { acceptedValues, compileMatcher } from './matcher.ts';

const matches = (value: string, text: string) => compileMatcher({ name: 'a', type: '=~', value })(text);

test('a regular expression is anchored, has the syntax of RE2, and takes linear time', () => {
  expect([matches('a|b.', 'ab'), matches('(?i)web-.', 'WEB-\n')]).toEqual([false, true]);
  expect(matches('(a+)+b', 'a'.repeat(4_000))).toBe(false);
  expect(() => matches('(a)\\1', '')).toThrow('invalid_argument');
});

test('a list of values is recognised', () => {
  expect(acceptedValues({ name: 'a', type: '=~', value: '(web-1\\.example|db)' })).toEqual([
    'web-1.example',
    'db',
  ]);
  expect(acceptedValues({ name: 'a', type: '=~', value: '(a)|(b)' })).toBeUndefined();
});

test('the shortcut for lists agrees with the regular expression engine', async () => {
  const pattern = fc.string({
    unit: fc.constantFrom('a', '|', '(', ')', '\\.', '\\\\', '\\|', '-', '.'),
    maxLength: 5,
  });
  const text = fc.string({ unit: fc.constantFrom('a', '.', '\\', '|', '-'), maxLength: 2 });
  const outcome = (run: () => boolean) => {
    try {
      return run();
    } catch {
      return 'invalid';
    }
  };
  const agrees = fc.property(pattern, text, (value, input) => {
    expect(outcome(() => matches(value, input))).toBe(
      outcome(() => RE2JS.compile(value, RE2JS.DOTALL).matches(input)),
    );
  });
  await fc.assert(agrees, { seed: 1, numRuns: 3_000 });
});

test('a long list of values may have a suffix, but may not be repeated', () => {
  const pods = Array.from({ length: 2_000 }, (_, i) => `checkout-${i}-7d9f8b6c5d-x2k4p`).join('|');
  expect(matches(`(${pods}).*`, 'checkout-699-7d9f8b6c5d-x2k4p:80')).toBe(true);
  expect(() => matches(`(${pods}){9}`, '')).toThrow('the limit is 16384');
  expect(() => matches(`(${pods}|${pods}).*`, '')).toThrow('the limit is 65536');
});
