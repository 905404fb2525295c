/** `typecheck` compiles the files of `testdata`, and the contract specs run the README's text. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { readReadmeExamples } from '../../../tools/services/index.mjs';

function readCompiled(name: string): string {
  return readFileSync(new URL(`../testdata/readme-${name}.ts`, import.meta.url), 'utf8');
}

test("the README's examples equal the compiled ones", () => {
  const examples = readReadmeExamples(new URL('../README.md', import.meta.url));
  expect(examples).toEqual(['example', 'nest', 'consumer'].map(readCompiled));
});

test("the README's consumer has at most 20 lines", () => {
  expect(readCompiled('consumer').trimEnd().split('\n').length).toBeLessThanOrEqual(20);
});
