import { expect, test } from 'vitest';
import {
  chunkWindowStart,
  DEFAULT_RETENTION,
  lifetimeMsOf,
  rollupPeriodStart,
  type KeyKind,
} from './index.ts';

const lifetimeOf = (kind: KeyKind): number => lifetimeMsOf(kind, DEFAULT_RETENTION) ?? Infinity;

test('the index lives as long as its reports, and a schema outlives every chunk', () => {
  expect(lifetimeOf('report-index')).toBe(lifetimeOf('report'));
  expect(lifetimeOf('schema')).toBeGreaterThan(lifetimeOf('chunk'));
  expect(lifetimeOf('host')).toBeGreaterThan(lifetimeOf('chunk'));
});

test('configuration never expires', () => {
  expect(lifetimeOf('config')).toBe(Infinity);
});

test('a chunk window is ten minutes, aligned to the epoch', () => {
  expect(chunkWindowStart(1_700_000_123.5)).toBe(1_699_999_800);
});

test('rollups share a field per UTC day', () => {
  expect(rollupPeriodStart(Date.UTC(2024, 1, 29, 23, 59, 59) / 1_000)).toBe(Date.UTC(2024, 1, 29) / 1_000);
});
