import { describe, expect, test } from 'vitest';
import { judgeResponse, longestPauseMs, sliceLedger, type QueryResponse } from './judge.ts';

describe('the longest pause', () => {
  const window = { startMs: 100, endMs: 200 };

  test.each([
    ['lies between two successes', [110, 170, 190], 60],
    ['begins with the window at the earliest', [10, 180], 80],
    ['ends with the window at the latest', [110, 900], 90],
    ['is the whole window without a success', [], 100],
  ])('%s', (_claim, successesMs, expectedMs) => {
    expect(longestPauseMs(successesMs, window)).toBe(expectedMs);
  });

  test('excludes only its overlap with the excused range', () => {
    const excused = { startMs: 100, endMs: 130 };
    expect(longestPauseMs([110, 190], window, excused)).toBe(60);
    expect(longestPauseMs([140], window, excused)).toBe(60);
  });
});

describe('a response', () => {
  const acknowledged = sliceLedger(new Map([['web', [1, 2, 3, 4]]]), { first: 2, last: 3 });
  const respond = (seconds: number[], warnings: string[] = [], error = 0): QueryResponse => {
    const values = seconds.map((second) => [second, String(second + error)] as const);
    return { warnings, data: { result: [{ metric: { instance: 'web' }, values }] } };
  };

  test.each([
    ['may contain unacknowledged reports', respond([2, 3, 5]), 'complete', []],
    ['is wrong if it silently omits a report', respond([3]), 'wrong', ['web@2']],
    ['is wrong if it silently omits a host', { data: { result: [] } }, 'wrong', ['web@2', 'web@3']],
    ['is wrong if it repeats a report', respond([2, 3, 3]), 'wrong', ['web@3']],
    [
      'is wrong with altered values despite a warning',
      respond([2, 3], ['gap'], 1),
      'wrong',
      ['web@2', 'web@3'],
    ],
    ['is partial if it warns of its gap', respond([2], ['gap']), 'partial', ['web@3']],
    ['is partial with a warning and no gap', respond([2, 3], ['gap']), 'partial', []],
  ])('%s', (_claim, response, outcome, faulty) => {
    expect(judgeResponse(response, acknowledged)).toEqual({ outcome, faulty });
  });
});
