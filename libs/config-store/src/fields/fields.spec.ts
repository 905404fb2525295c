import { isDeepStrictEqual } from 'node:util';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { jsonDiff } from '@ringwatch/kernel/text';
import { describe, expect, test } from 'vitest';
import { parseFieldPath, PATH_SEGMENTS_MAX, readField, writeField, type FieldPath } from './field-path.ts';
import { findFieldType } from './field-type.ts';

const SEEDS = 500;
const KEYS = ['a', 'b-c', '0', '', 'a.b', 'x=y', '"]', '\\', '\n', '\u007F', 'é', '__proto__', 'constructor'];

interface Editor {
  readonly parse: (text: string) => FieldPath;
  readonly write: typeof writeField;
}

const REAL: Editor = { parse: (text) => parseFieldPath(`${text}=value`).path, write: writeField };

function generate(random: SeededRandom, depth: number): unknown {
  const pick = (count: number): number => Math.floor(random.next() * count);
  const kind = depth === 0 ? 0 : pick(depth < 4 ? 4 : 2) + (depth < 4 ? 0 : 2);
  const children = (): unknown[] => Array.from({ length: pick(4) }, () => generate(random, depth + 1));
  if (kind === 0) return Object.fromEntries(children().map((child) => [KEYS[pick(KEYS.length)], child]));
  return kind === 1 ? children() : [null, 0, 'text', false][pick(4)];
}

/** The model: applying the differences of two documents to the first gives the second. */
function findViolation({ parse, write }: Editor): string | undefined {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = new SeededRandom(seed);
    const before = generate(random, 0);
    const after = generate(random, 0);
    const original = JSON.stringify(before);
    const changes = jsonDiff(before, after);
    // Removing an item shifts the later ones, so removals run backwards.
    const removals = changes.filter((change) => change.after === undefined).toReversed();
    let edited = before;
    for (const change of [...changes.filter((one) => one.after !== undefined), ...removals]) {
      if (readField(before, parse(change.path)) !== change.before) return `seed ${seed}: wrong field read`;
      edited = write(edited, parse(change.path), change.after);
    }
    if (!isDeepStrictEqual(edited, after)) return `seed ${seed}: wrong result`;
    if (JSON.stringify(before) !== original) return `seed ${seed}: the input changed`;
  }
  return undefined;
}

describe('a field path', () => {
  test('reads and writes the field that a difference names', () => {
    expect(findViolation(REAL)).toBeUndefined();
  });

  test.each<[string, Partial<Editor>, string]>([
    ['a split at every dot', { parse: (text) => text.split('.') }, 'wrong field read'],
    ['indexes as keys', { parse: (text) => REAL.parse(text).map(String) }, 'wrong field read'],
    [
      'null for a removal',
      { write: (value, path, field) => writeField(value, path, field ?? null) },
      'result',
    ],
  ])('model finds the planted bug: %s', (_, bug, violation) => {
    expect(findViolation({ ...REAL, ...bug })).toContain(violation);
  });

  test.each([
    ['.a', [], '.a'],
    ['a..b', ['a'], '..b'],
    ['a[0]b', ['a', 0], 'b'],
    ['a[-1]', ['a'], '[-1]'],
    ['a["\\x"]', ['a'], '["\\x"]'],
    ['a=b.c=d', ['a'], '=b.c=d'],
  ])('%s ends at its first invalid part', (text, path, rest) => {
    expect(parseFieldPath(text)).toEqual({ path, rest });
  });

  test('has a limited depth', () => {
    expect(() => parseFieldPath(`a${'.a'.repeat(PATH_SEGMENTS_MAX)}`)).toThrow('at most 32 parts');
  });

  test('leaves no hole in a list, and replaces no value by a parent', () => {
    expect(() => writeField({ a: [1] }, ['a', 2], 3)).toThrow('[1] appends an item');
    expect(() => writeField({ a: 1 }, ['a', 'b'], 3)).toThrow('has no fields');
    expect(() => writeField({ a: {} }, ['a', 0], 3)).toThrow('is not a list');
  });
});

test.each([
  ['brokers', 'limits.pastMaxMs', 'other'],
  ['brokers', 'dropSeries[0]', 'text'],
  ['alert-rules', 'labels.team', 'text'],
  ['buckets', 'storageCluster', 'text'],
  ['dashboards', 'rows[0].panels[1].title', 'any'],
  ['dashboards', 'variables', 'any'],
] as const)('%s has the field %s of the type %s', (family, text, type) => {
  expect(findFieldType(family, parseFieldPath(text).path)).toBe(type);
});

test.each([
  ['retention', 'use one of rawRetentionMs, historyRetentionMs'],
  ['limits.constructor', 'use one of hostIdBytesMax'],
  ['dropSeries.0', 'is written [0]'],
])('the unknown field %s is refused with a remedy', (text, remedy) => {
  expect(() => findFieldType('brokers', parseFieldPath(text).path)).toThrow(remedy);
});
