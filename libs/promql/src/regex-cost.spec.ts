import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { seedList } from '../../../tools/services/seeds.mjs';
import { compileRegex, probeRegex } from './matcher.ts';
import { estimateRegexCost } from './regex-cost.ts';
import { parseBounded } from './syntax/bounded-parse.ts';

const TOKENS = String.raw`( ( ) ) (?: (?i) [ ] ^ $ | * ? . a - \) \Q \E \Q\E
  [)] []] [[:alpha:])] (a.b.c.d.e) {30} {0,30} {9,} \x{29} 😀`.split(/\s+/);

function attempt<T>(run: () => T): T | undefined {
  try {
    return run();
  } catch {
    return undefined;
  }
}

test.each(seedList('REGEX_SEEDS', { quick: 1, full: 30 }))(
  'the estimate bounds the program, and a probe agrees with it (seed %i)',
  (seed) => {
    const random = new SeededRandom(seed);
    for (let round = 0; round < 2_000; round++) {
      const length = 1 + randomBelow(random, 8);
      const pattern = Array.from({ length }, () => TOKENS[randomBelow(random, TOKENS.length)]).join('');
      const regex = attempt(() => compileRegex(pattern));
      expect(
        attempt(() => probeRegex(pattern)),
        `pattern ${pattern}`,
      ).toBe(regex?.matches(''));
      expect(2 * estimateRegexCost(pattern), `pattern ${pattern}`).toBeGreaterThan(regex?.programSize() ?? 0);
    }
  },
);

const selector = (pattern: string): string => `m{a=~\`${pattern}\`}`;

test.each([
  ['repetitions', selector('(.?){1000}'.repeat(20))],
  ['many patterns', Array(400).fill(selector('a{500}')).join('+')],
  ['Unicode classes', selector(`[${'\\pL'.repeat(5_000)}]`)],
  ['folded ranges', selector(`(?i)${'[B-\\x{1e900}]'.repeat(1_000)}`)],
  ['unclosed named classes', selector(`[${'[:'.repeat(8_000)}a]`)],
  ['a replacement', `label_replace(m, "a", "", "b", "${'(.?){1000}'.repeat(20)}")`],
])('an expression with costly %s is refused', (_kind, text) => {
  expect(() => parseBounded(text)).toThrow('limit 50000');
});

test.each([
  `(${Array.from({ length: 3_000 }, (_, i) => `host-${i}`).join('|')}):.*`,
  String.raw`(?i)^([a-z0-9-]{1,63}\.){1,10}\pL{2,63}$`,
])('a large ordinary pattern is accepted (%#)', (pattern) => {
  expect(parseBounded(selector(pattern)).kind).toBe('selector');
});
