import { expect, test } from 'vitest';
import { readPanelValue } from './panel-units.ts';

test.each([
  ['7%', 'percentunit', 0.07],
  ['7%', 'percent', 7],
  ['0.5', 'percentunit', 0.5],
  ['2s', 'ms', 2_000],
  ['600MiB', 'bytes', 629_145_600],
])('%s in a panel with the unit %s is %s', (text, id, value) => {
  expect(readPanelValue(text, id)).toMatchObject({ value });
});

test.each(['bps', 'kbytes', 'short', undefined])('a panel with the unit %s refuses bytes', (id) => {
  expect(readPanelValue('600MiB', id).kind).toBe('refused');
});
