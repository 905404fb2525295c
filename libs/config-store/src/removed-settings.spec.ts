import { expect, test } from 'vitest';
import { canonicalJson } from './canonical-json.ts';
import { checkValue } from './families.ts';
import { normalizeDocument } from './write/normalize.ts';

const STORED = { intervalMs: 500, otlpCountFromStartTime: true, otlpKeepReplacedAttributes: false };

test('a stored document with removed settings is valid, and keeps the text that its hash covers', () => {
  expect(checkValue('brokers', STORED)).toBe(canonicalJson(STORED));
  expect(() => checkValue('brokers', { ...STORED, otlpOther: true })).toThrow('otlpOther');
});

test('a write omits removed settings', () => {
  expect(normalizeDocument('brokers', 'settings', STORED)).toEqual({ intervalMs: 500 });
});
