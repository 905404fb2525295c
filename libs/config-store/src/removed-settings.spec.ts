import { expect, test } from 'vitest';
import { canonicalJson } from './canonical-json.ts';
import { RINGWATCH } from './ringwatch-namespace.ts';
import { normalizeDocument } from './write/normalize.ts';

const STORED = { intervalMs: 500, otlpCountFromStartTime: true, otlpKeepReplacedAttributes: false };

test('a stored document with removed settings is valid, and keeps the text that its hash covers', () => {
  expect(RINGWATCH.checkValue('brokers', STORED)).toBe(canonicalJson(STORED));
  expect(() => RINGWATCH.checkValue('brokers', { ...STORED, otlpOther: true })).toThrow('otlpOther');
});

test('a write omits removed settings', () => {
  expect(normalizeDocument('brokers', 'settings', STORED)).toEqual({ intervalMs: 500 });
});
