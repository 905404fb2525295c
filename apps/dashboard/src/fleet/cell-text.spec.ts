import { expect, test } from 'vitest';
import { firstFitting, shortened } from './cell-text.ts';

/** Every character is ten pixels wide. */
const context = {
  font: 'any',
  measureText: (text: string) => ({ width: Array.from(text).length * 10 }) as TextMetrics,
};

test('text that does not fit is shortened in the middle', () => {
  expect(shortened(context, 'web-frontend-0042', 90)).toBe('web-…0042');
  expect(shortened(context, 'web-1', 90)).toBe('web-1');
  expect(shortened(context, 'abcdef', 5)).toBe('a…f');
});

test('grapheme clusters are never split', () => {
  expect(shortened(context, '🇩🇪🇫🇷🇮🇹🇪🇸', 50)).toBe('🇩🇪…🇪🇸');
  expect(shortened(context, '😀😀😀😀😀😀', 50)).toBe('😀😀…😀😀');
});

test('a shorter form of a value is preferred to an ellipsis', () => {
  const forms = ['100 % !!', '100%!!', '100%'];
  expect([80, 70, 40, 30].map((width) => firstFitting(context, forms, width))).toEqual([...forms, '1…%']);
});
