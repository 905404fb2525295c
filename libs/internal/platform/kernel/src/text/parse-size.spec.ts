import { expect, test } from 'vitest';
import { parseSize } from './parse-size.ts';

test.each([
  ['151397597184', 151_397_597_184],
  ['141GiB', 151_397_597_184],
  ['141Gi', 151_397_597_184],
  ['1.5 MiB', 1_572_864],
  ['1.1gb', 1_100_000_000],
  ['2T', 2e12],
  ['64kB', 64_000],
  ['7B', 7],
])('%s is %d bytes', (text, bytes) => {
  expect(parseSize(text)).toBe(bytes);
});

test.each(['', 'GiB', '1.5', '1,5GiB', '-1GiB', '1iB', '1 GiB/s', '0x10', '9999999TiB'])(
  '"%s" is no size',
  (text) => {
    expect(parseSize(text)).toBeUndefined();
  },
);
