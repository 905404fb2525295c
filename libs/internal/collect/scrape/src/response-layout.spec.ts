import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { importWithBug } from '../../../../../tools/services/planted-bug.mjs';
import { parseExposition } from './exposition.ts';
import { ResponseLayout } from './response-layout.ts';

const TEXT = '# TYPE a gauge\na 12\nb{c="1 2"} -3e2\n\nd{} 45\n';
const PIECES = ['', ' ', '\n', '\r', '7', '-', 'e', '#', 'x 1\n'];

function entriesOf(text: string) {
  try {
    return [...parseExposition(text, 'text')];
  } catch {
    return undefined;
  }
}

/** A layout that accepts a text must give what the parser gives. */
function fuzz(Layout: typeof ResponseLayout) {
  const random = new SeededRandom(1);
  const mutate = (text: string): string => {
    const at = randomBelow(random, text.length + 1);
    return (
      text.slice(0, at) + PIECES[randomBelow(random, PIECES.length)] + text.slice(at + randomBelow(random, 2))
    );
  };
  const outcome = { equal: 0, wrong: 0 };
  for (let i = 0; i < 10_000; i++) {
    const first = mutate(TEXT);
    const second = mutate(first);
    const entries = entriesOf(first);
    const values =
      entries &&
      Layout.of(
        first,
        entries.filter((entry) => entry.kind === 'sample'),
      )?.valuesOf(second);
    if (values === undefined) continue;
    const implied = entries?.map((entry) =>
      entry.kind === 'sample' ? { ...entry, value: values.shift() } : entry,
    );
    outcome[JSON.stringify(implied) === JSON.stringify(entriesOf(second)) ? 'equal' : 'wrong']++;
  }
  return outcome;
}

test('a layout agrees with the parser on mutated responses', () => {
  const { equal, wrong } = fuzz(ResponseLayout);
  expect(wrong).toBe(0);
  expect(equal).toBeGreaterThan(300);
});

test.each([
  ['a changed series is missed', 'text.slice(at, start) !== prefix', 'false'],
  ['an added series is missed', 'text.slice(at) === this.suffix', 'true'],
  ['a value without a space before it is cut', '!isPlain ||', ''],
])('the fuzzer finds a planted bug: %s', { tags: ['full'] }, async (_, from, to) => {
  const planted = await importWithBug<typeof import('./response-layout.ts')>(
    new URL('.', import.meta.url),
    ['response-layout.ts', from, to],
    'response-layout.ts',
  );
  expect(fuzz(planted.ResponseLayout).wrong).toBeGreaterThan(0);
});
