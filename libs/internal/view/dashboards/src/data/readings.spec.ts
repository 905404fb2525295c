import { expect, test } from 'vitest';
import type { Panel } from '../schema.ts';
import type { StyledFrame } from './field-style.ts';
import { readingsOf } from './readings.ts';

function frameOf(name: string, timeMs: number, value: number): StyledFrame {
  return [
    { name: 'Time', type: 'time', values: [timeMs], style: {} },
    { name, type: 'number', values: [value], style: {} },
  ];
}

const FRAMES = [frameOf('silent', 10, 95), frameOf('relabelled', 10, 1), frameOf('relabelled', 20, 2)];
const read = (panel: Partial<Panel>) => readingsOf(FRAMES, { type: 'stat', ...panel } as Panel, 20);

test('an ended series has no last value, and gives way to a newer series of its name', () => {
  expect(read({})).toMatchObject([
    { name: 'silent', value: null, ended: { value: 95, timeMs: 10 } },
    { name: 'relabelled', value: 2 },
  ]);
});

test('a pie omits ended series', () => {
  expect(read({ type: 'pie' })).toMatchObject([{ value: 2 }]);
});

test('a statistic of the range includes ended series', () => {
  expect(read({ reduce: 'max' }).map(({ value }) => value)).toEqual([95, 1, 2]);
});
