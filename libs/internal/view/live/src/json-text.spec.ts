import { expect, test } from 'vitest';
import * as fc from 'fast-check';
import { encodeFrame, encodeUpdateBody } from './frame.ts';
import { jsonText } from './json-text.ts';

test('every JSON value round-trips, including -0', async () => {
  await fc.assert(
    fc.property(fc.jsonValue({ stringUnit: 'binary' }), (value) => {
      expect(JSON.parse(jsonText(value))).toStrictEqual(value);
    }),
    { examples: [[[-0, 0, { a: -0 }]], [{ '-0': '-0' }]] },
  );
});

test('the output equals JSON.stringify except for -0', () => {
  const value = { a: [NaN, Infinity, undefined, 1], b: undefined, c: '-0' };
  expect(jsonText(value)).toBe(JSON.stringify(value));
  expect(jsonText([-0, NaN])).toBe('[-0,null]');
});

test('a frame carries -0 to its viewers', () => {
  const report = { host: 'web-1', timestamp: 1, schema: 0, values: [-0, 0] };
  const frame = { type: 'update', id: 'a', serverTimeMs: 2, reports: [report] } as const;
  expect(encodeFrame(frame)).toContain('"values":[-0,0]');
  expect(encodeUpdateBody({ serverTimeMs: 2, reports: [report] })).toContain('"values":[-0,0]');
});
