import { expect, test } from 'vitest';
import { toFormWords } from './form-words.ts';

const TITLES = { summary: 'Summary', variables: 'Variable', name: 'Name', range: 'Default range' };

test.each([
  [
    'invalid rule: summary: Too big: expected string to have <=16384 characters',
    'invalid rule: Summary: enter at most 16384 characters',
  ],
  [
    'variables.1.name: expected letters; range: expected a duration',
    'Variable 2, Name: expected letters; Default range: expected a duration',
  ],
  ['constructor: unknown', 'constructor: unknown'],
])('%j reads %j', (detail, words) => {
  expect(toFormWords(detail, TITLES)).toBe(words);
});
