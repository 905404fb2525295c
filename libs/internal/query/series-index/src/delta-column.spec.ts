import { SeededRandom } from '@ringwatch/kernel/fake';
import { ByteReader, ByteWriter } from '@ringwatch/metrics';
import { expect, test } from 'vitest';
import { COLUMN_VALUES_MAX, readDeltaColumn, writeDeltaColumn } from './delta-column.ts';

const SPECIAL = [Number.NaN, -0, Infinity, -Infinity, 2 ** 50, -(2 ** 50), 2 ** 53, 5e-324, Math.PI];
const writer = new ByteWriter();

function roundTrip(values: Float64Array) {
  writer.at = 0;
  writeDeltaColumn(writer, values, values.length, 0);
  writer.bytes.fill(0xff, writer.at, writer.at + 8);
  const decoded = new Float64Array(values.length);
  readDeltaColumn(new ByteReader(writer.view, 0), decoded, values.length);
  return { decoded, bytes: writer.at };
}

test('columns of any scale, width and common factor are restored bit for bit (seed 1)', () => {
  const random = new SeededRandom(1);
  const below = (bound: number) => Math.floor(random.next() * bound);
  const changed = [];
  for (let round = 0; round < 30_000; round++) {
    const scale = 10 ** below(11);
    const spread = 2 ** below(28);
    const factor = below(2) === 0 ? 1 : 2 ** below(36);
    const slope = below(2_000) - 1_000;
    let integer = below(2 ** below(52)) * (below(4) === 0 ? -1 : 1);
    const values = Float64Array.from({ length: 1 + below(COLUMN_VALUES_MAX) }, () => {
      integer += (slope + below(spread)) * factor;
      return below(300) === 0 ? (SPECIAL[below(SPECIAL.length)] as number) : integer / scale;
    });
    if (!roundTrip(values).decoded.every((value, i) => Object.is(value, values[i]))) changed.push(values);
  }
  expect(changed.slice(0, 1)).toEqual([]);
});

test.each([
  ['a constant', () => 0.25, 4],
  ['regular timestamps', (i: number) => 1.8e12 + 15_000 * i, 11],
  ['a number of pages', (i: number) => 4_096 * (1_000 + (i % 2)), 13],
])('%s takes few bytes', (_name, valueOf, bytes) => {
  expect(roundTrip(Float64Array.from({ length: 32 }, (_, i) => valueOf(i))).bytes).toBe(bytes);
});
