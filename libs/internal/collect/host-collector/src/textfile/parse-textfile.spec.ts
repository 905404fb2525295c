import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Fault } from '@ringwatch/kernel';
import { checkSchemaKeys, DEFAULT_LIMITS, formatSeriesKey } from '@ringwatch/metrics';
import { caseCount } from '../../../../../../tools/services/seeds.mjs';
import { parseTextfile } from './parse-textfile.ts';

type Parse = (bytes: Buffer) => Map<string, number>;
const parse: Parse = (bytes) => parseTextfile(bytes, 1_000);
const SEED = 20_261_226;

const blank = fc.constantFrom('', ' ', '\t', '  ');
const labelValue = fc.string({ unit: fc.constantFrom(...'a }{#,="\\\n\tné'.split('')), maxLength: 6 });
const sample = fc.record({
  name: fc.constantFrom('up', 'job:runs_total', '_x9'),
  labels: fc.dictionary(fc.constantFrom('a', 'b', 'le'), labelValue),
  value: fc.oneof(fc.double(), fc.integer()),
  gap: blank,
  end: fc.constantFrom('\n', '\r\n', ' \n\n', '\n# HELP up a "comment" {\n'),
});
/** A valid file, and the values that it means. */
const validFile = fc
  .uniqueArray(sample, { selector: ({ name, labels }) => formatSeriesKey(name, labels), maxLength: 5 })
  .map((samples) => {
    const lines = samples.map(({ name, labels, value, gap, end }) => {
      const items = Object.entries(labels).map(([label, text]) => {
        const escaped = text.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n');
        return `${label}${gap}=${gap}"${escaped}"`;
      });
      const braces = items.length === 0 ? '' : `${gap}{${items.join(`,${gap}`)}${gap && ','}}`;
      return `${gap}${name}${braces} ${gap}${String(value).replace('Infinity', 'Inf')}${end}`;
    });
    const entries = samples.map(({ name, labels, value }): [string, number] => [
      formatSeriesKey(name, labels),
      Number.isFinite(value) ? value + 0 : Number.NaN,
    ]);
    return { bytes: Buffer.from(lines.join('')), values: new Map(entries) };
  });

/** Returns no values for a rejected file. Any error but a fault is a bug. */
function valuesOrNone(parser: Parse, bytes: Buffer): Map<string, number> {
  try {
    return parser(bytes);
  } catch (error) {
    if (error instanceof Fault) return new Map();
    throw error;
  }
}

function fuzz(parser: Parse): Promise<void> {
  const noise = fc.oneof(fc.uint8Array({ maxLength: 3 }), labelValue);
  const property = fc.property(validFile, fc.nat(), noise, ({ bytes, values }, position, inserted) => {
    expect(parser(bytes), 'wrong values').toEqual(values);
    const at = position % (bytes.length + 1);
    // A partly written file never yields a wrong value.
    for (const [key, value] of valuesOrNone(parser, bytes.subarray(0, at)))
      expect(value, 'truncated value').toBe(values.get(key));
    // A corrupt file never yields a series that brokers would reject.
    const corrupt = Buffer.concat([bytes.subarray(0, at), Buffer.from(inserted), bytes.subarray(at + 1)]);
    const parsed = valuesOrNone(parser, corrupt);
    checkSchemaKeys([...parsed.keys()].sort(), DEFAULT_LIMITS);
    expect([...parsed.values()].filter((value) => Math.abs(value) === Infinity)).toEqual([]);
  });
  return fc.assert(property, {
    seed: SEED,
    numRuns: caseCount(2_000),
    endOnFailure: true,
    noDefaultPlugins: true,
    plugins: [fc.defaultReporter({ includeErrorInReport: true })],
  });
}

test('valid files are read exactly, and truncated or corrupt files never yield invalid series', async () => {
  await expect(fuzz(parse)).resolves.toBeUndefined();
});

const rewriting =
  (rewrite: (text: string) => string): Parse =>
  (bytes) =>
    parse(Buffer.from(rewrite(bytes.toString())));

test.each<[string, Parse, string]>([
  ['an incomplete last line is accepted', rewriting((text) => `${text}\n`), 'truncated value'],
  ['# starts a comment in a label value', rewriting((text) => text.replace(/#.*/g, '')), 'cannot parse line'],
  ['tabs in label values become spaces', rewriting((text) => text.replaceAll('\t', ' ')), 'wrong values'],
  ['exponents are ignored', rewriting((text) => text.replace(/(\d)e[+-]\d+/g, '$1')), 'wrong values'],
  [
    'infinity is kept',
    (bytes) => new Map([...parse(bytes)].map(([k, v]) => [k, Number.isNaN(v) ? 1 / 0 : v])),
    'wrong values',
  ],
  [
    'invalid UTF-8 throws',
    (bytes) => (new TextDecoder('utf8', { fatal: true }).decode(bytes), parse(bytes)),
    'not valid for encoding utf-8',
  ],
])('the fuzzer finds a planted bug: %s', { tags: ['full'] }, async (_, parser, violation) => {
  await expect(fuzz(parser)).rejects.toThrow(violation);
});

test('a byte order mark, histogram buckets and quoted names are accepted', () => {
  const text = '\uFEFFwait_bucket{le="+Inf"} 3\r\n{"disk.used",mount="/"} .5e1\n';
  expect(Object.fromEntries(parse(Buffer.from(text)))).toEqual({
    'wait_bucket{le="+Inf"}': 3,
    '{"disk.used",mount="/"}': 5,
  });
});

test('a file follows the rules of a scrape for backslashes and for numbers out of range', () => {
  expect([...parse(Buffer.from('x{path="C:\\temp"} 1\n')).keys()]).toEqual([String.raw`x{path="C:\\temp"}`]);
  expect(() => parse(Buffer.from('x 1e999\n'))).toThrow('is not a 64-bit float');
});
