/** Writes random samples in random spellings of both formats, and parses them intact and corrupted. */
import { isDeepStrictEqual } from 'node:util';
import { expect, test } from 'vitest';
import { importWithBug } from '../../../../../tools/services/planted-bug.mjs';
import { Fault, randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { canonicalSeriesKey, formatSeriesKey } from '@ringwatch/metrics';
import { parseExposition, parseSeries, type ExpositionFormat } from './exposition.ts';

const PARSER = { parseExposition, parseSeries };
type Parser = typeof PARSER;
type Sample = readonly [key: string, value: number, timeMs: number | undefined];
type Pick = <T>(choices: readonly T[]) => T;

const SEEDS = 2_000;
const PIECES = ['a', ' ', '\t', '"', '\\', '\n', '{', '}', ',', '=', ' # ', 'é', '😀', 'n', '\u2028', '0'];
const VALUES: readonly (readonly [string, number])[] = [
  ['0', 0],
  ['-0', -0],
  ['+1.', 1],
  ['.5', 0.5],
  ['-1.25E-3', -0.00125],
  ['18446744073709551615', 2 ** 64],
  ['NaN', Number.NaN],
  ['+Inf', Infinity],
  ['-inf', -Infinity],
];

function quote(text: string, pick: Pick): string {
  // A backslash before an ordinary letter may stay unescaped.
  const backslashes = pick([/\\/g, /\\(?!a)/g]);
  return `"${text.replace(backslashes, '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n')}"`;
}

function randomSample(pick: Pick, format: ExpositionFormat): { line: string; sample: Sample } {
  const blank = (): string => pick(['', '', ' ', '\t ']);
  const name = pick(['a', 'job:rate_5m', '_b9', 'disk.used']);
  const names = ['z', 'a_1', 'mount.point', 'constructor'].filter(() => pick([true, false]));
  const labels = names.map((label) => [label, [1, 2, 3].map(() => pick(PIECES)).join('')] as const);
  const items = labels.map(([label, value]) => {
    const written = label.includes('.') || pick([true, false, false]) ? `"${label}"` : label;
    return `${blank()}${written}${blank()}=${blank()}${quote(value, pick)}`;
  });
  const isQuoted = name.includes('.') || pick([true, false, false]);
  if (isQuoted) items.unshift(`"${name}"`);
  const braces = items.length > 0 ? `${blank()}{${items.join()}${pick(['', ','])}}` : pick(['', '{}']);
  const [text, value] = pick(VALUES);
  const timeMs = pick([undefined, undefined, 1_700_000_000_123, 1_001, -5]);
  const time = timeMs === undefined ? '' : ` ${format === 'text' ? timeMs : timeMs / 1_000}`;
  const exemplar = format === 'text' ? '' : pick(['', ` # {id=${quote(pick(PIECES), pick)}} 1 2.5`]);
  return {
    line: `${isQuoted ? '' : name}${braces} ${blank()}${text}${time}${exemplar}${blank()}`,
    sample: [formatSeriesKey(name, Object.fromEntries(labels)), value, timeMs],
  };
}

function samplesOf(parser: Parser, text: string, format: ExpositionFormat): Sample[] | Fault {
  try {
    return [...parser.parseExposition(text, format)].flatMap((entry): Sample[] => {
      if (entry.kind !== 'sample') return [];
      const { name, labels } = parser.parseSeries(entry);
      return [[formatSeriesKey(name, Object.fromEntries(labels)), entry.value, entry.timeMs]];
    });
  } catch (error) {
    if (error instanceof Fault && error.reason === 'exposition_malformed') return error;
    throw error;
  }
}

/** Returns the property that the parser violates, if any. */
function violation(parser: Parser, seed: number): string | undefined {
  const random = new SeededRandom(seed);
  const pick: Pick = (choices) => choices[randomBelow(random, choices.length)] as never;
  const format = pick(['text', 'openmetrics'] as const);
  const written = [1, 2, 3].map(() => randomSample(pick, format));
  const lines = written.flatMap(({ line }) => [pick(['', '# note', '# TYPE a gauge', '# HELP a']), line]);
  const text = [...lines, ...(format === 'text' ? [] : ['# EOF'])].join(pick(['\n', '\r\n']));
  const expected = written.map(({ sample }) => sample);
  if (!isDeepStrictEqual(samplesOf(parser, text, format), expected)) return 'round trip';
  const at = randomBelow(random, text.length);
  if (format === 'openmetrics' && !(samplesOf(parser, text.slice(0, at), format) instanceof Fault))
    return 'truncation is detected';
  const corrupt = (text.slice(0, at) + pick(PIECES) + text.slice(at + pick([0, 1, 5]))).toWellFormed();
  const parsed = samplesOf(parser, corrupt, format);
  const isValid = ([key, value, timeMs]: Sample): boolean =>
    canonicalSeriesKey(key) === key && typeof value === 'number' && Number.isSafeInteger(timeMs ?? 0);
  return parsed instanceof Fault || parsed.every(isValid) ? undefined : 'corrupt input yields valid samples';
}

function fuzz(parser: Parser): string | undefined {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const property = violation(parser, seed);
    if (property !== undefined) return `seed ${seed}: ${property}`;
  }
  return undefined;
}

test('the parser returns what was written, and corrupt input yields a fault or valid samples', () => {
  expect(fuzz(PARSER)).toBeUndefined();
}, 60_000);

test.each([
  ['timestamps are truncated', 'Math.round(', 'Math.trunc('],
  ['the sign of infinity is lost', "text[0] === '-'", "text[0] === '_'"],
  ['an escaped quote ends a value', String.raw`[^"\\]*(?:\\.[^"\\]*)*"`, '[^"]*"'],
  ['an unknown escape is not kept', 'includes(char) ? pair :', 'includes(char) ? pair : char ||'],
  ['a missing "# EOF" is accepted', "format === 'openmetrics' && !isEnded", 'false'],
  ['a value is not checked', 'if (value === undefined)', 'if (false)'],
])('the fuzzer finds a planted bug: %s', { tags: ['full'] }, async (_, from, to) => {
  const planted = await importWithBug<typeof import('./exposition.ts')>(
    new URL('.', import.meta.url),
    ['exposition.ts', from, to],
    'exposition.ts',
  );
  expect(fuzz(planted)).toMatch(/^seed/);
});
