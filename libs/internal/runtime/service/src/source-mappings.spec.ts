import { SourceMap, type SourceMapPayload } from 'node:module';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { importWithBug, type PlantedBug } from '../../../../../tools/services/planted-bug.mjs';
import { findOrigins } from './source-mappings.ts';

const BASE64 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
const SOURCES = ['a.ts', 'b.ts', 'c.ts'];

const segments = fc.record({
  width: fc.integer({ min: 1, max: 40 }),
  fields: fc.constantFrom(1, 4, 4, 5),
  // The source, the line, the column and the name.
  origin: fc.tuple(fc.nat(SOURCES.length - 1), fc.nat(2 ** 30), fc.nat(200), fc.nat(100)),
});
const bundles = fc.array(fc.array(segments, { maxLength: 5 }), { maxLength: 6 });
const queries = fc.array(fc.record({ line: fc.nat(6), column: fc.nat(120) }), { maxLength: 40, size: 'max' });

function encodeNumber(value: number): string {
  let rest = Math.abs(value) * 2 + (value < 0 ? 1 : 0);
  let text = '';
  for (; rest >= 32; rest = Math.floor(rest / 32)) text += BASE64.charAt(32 + (rest % 32));
  return text + BASE64.charAt(rest);
}

function encodeMappings(lines: { width: number; fields: number; origin: number[] }[][]): string {
  const previous = [0, 0, 0, 0];
  const encodeSegment = ({ width, fields, origin }: (typeof lines)[number][number]) => {
    const values = origin.slice(0, fields - 1);
    const deltas = values.map((value, index) => value - (previous[index] as number));
    previous.splice(0, values.length, ...values);
    return [width, ...deltas].map(encodeNumber).join('');
  };
  return lines.map((line) => line.map(encodeSegment).join(',')).join(';');
}

function agreesWithNode(find: typeof findOrigins) {
  return fc.property(bundles, queries, (lines, positions) => {
    const mappings = encodeMappings(lines);
    // Node needs a separator after a last segment without an origin.
    const map = new SourceMap({
      sources: SOURCES,
      names: [],
      mappings: `${mappings};`,
    } as unknown as SourceMapPayload);
    const origins = find(mappings, positions);
    for (const position of positions) {
      const entry = map.findEntry(position.line, position.column);
      const source = 'originalSource' in entry ? SOURCES.indexOf(entry.originalSource) : -1;
      const hasOrigin = 'originalLine' in entry && source >= 0;
      const expected = hasOrigin
        ? { source, line: entry.originalLine, column: entry.originalColumn }
        : undefined;
      expect(origins.get(position), 'the origin').toEqual(expected);
    }
  });
}

test("positions in any order have the origins that Node's SourceMap finds", async () => {
  await expect(fc.assert(agreesWithNode(findOrigins))).resolves.toBeUndefined();
});

test.for(['AA', 'AAAg', 'AA!A', 'AAAé', `AAA${'g'.repeat(8)}A`])(
  'the mappings %s are refused',
  (mappings) => {
    expect(() => findOrigins(mappings, [{ line: 0, column: 0 }])).toThrow(/invalid number at offset \d/);
  },
);

const BUGS: Record<string, PlantedBug> = {
  'a column continues in the next line': ['source-mappings.ts', 'this.#nextColumn = 0;', ''],
  'a segment starts after its column': [
    'source-mappings.ts',
    '#nextColumn > column',
    '#nextColumn >= column',
  ],
  'a name counts as a column': ['source-mappings.ts', 'if (this.#hasField()) this.#readNumber();', ''],
};

test.for(Object.entries(BUGS))('the comparison finds that %s', { tags: ['full'] }, async ([, bug]) => {
  const sources = new URL('./', import.meta.url);
  const planted = await importWithBug<{ findOrigins: typeof findOrigins }>(
    sources,
    bug,
    'source-mappings.ts',
  );
  const checked = fc.assert(agreesWithNode(planted.findOrigins));
  await expect(checked).rejects.toHaveProperty(
    'cause.message',
    expect.stringMatching(/the origin|invalid number/),
  );
});
