import { jsonText } from '@ringwatch/live';
import { toPlain } from '@ringwatch/metrics';
import { expect, test } from 'vitest';
import { report } from '../fake.ts';
import { LineEncoder } from './line-encoder.ts';

test('a line has the same content as a report of the other routes', () => {
  const encoder = new LineEncoder();
  for (const each of [
    report('a', 1.5, { 'm{path="\\"x\\"\n"}': 1e-7, big: 1e300, zero: 0, negative: -0 }),
    report('a', 2, { absent: Number.NaN, endless: Infinity, load: 0.1 + 0.2 }),
    { ...report('"b"\n', 3, { absent: 1, endless: 2, load: 3 }), late: true },
    report('c', 4, { absent: Number.NaN }),
  ]) {
    const line = encoder.encode(each);
    expect(line.indexOf('\n')).toBe(line.length - 1);
    expect(JSON.parse(line)).toEqual(JSON.parse(jsonText(toPlain(each))));
  }
});
