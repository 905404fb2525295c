import { FEATURE_VERSIONS, hasFeature } from '@ringwatch/kernel';
import { expect, test } from 'vitest';
import { CLUSTER_VERSION } from './control-entry.ts';

test('the newest feature has the version that this release finalises', () => {
  expect(Math.max(...Object.values(FEATURE_VERSIONS))).toBe(CLUSTER_VERSION);
});

test.each([
  [8, false],
  [9, true],
  [10, true],
])('version %i has history blocks: %s', (version, expected) => {
  expect(hasFeature(version, 'historyBlocks')).toBe(expected);
});
