import { expect, test } from 'vitest';
import { judgeFailures, scenarioFailure } from './verdict.ts';

const lostVote = { expected: { violation: /has lost its vote/ } };
const staleVote = { expected: { violation: /scenario interaction\/stale_vote\.txt/ } };
const OWN_SCENARIO = scenarioFailure('interaction/stale_vote.txt');
const OTHER_SCENARIO = scenarioFailure('interaction/full_window.txt');

test('a bug is found by its own violation or scenario', () => {
  expect(judgeFailures(lostVote, ['seed 1: 4 has lost its vote for 2 in term 2'])).toBeUndefined();
  expect(judgeFailures(staleVote, [OWN_SCENARIO])).toBeUndefined();
});

test('a bug is not found if nothing fails', () => {
  expect(judgeFailures(lostVote, [])).toBe('NOT FOUND');
});

test.each([
  ['another violation', lostVote, ['seed 1: 1 and 2 both led in term 3']],
  ['a crash', lostVote, ['seed 1: TypeError: Invalid URL']],
  ['an unrelated scenario', staleVote, [OTHER_SCENARIO]],
  ['an unrelated scenario beside its own', staleVote, [OWN_SCENARIO, OTHER_SCENARIO]],
])('%s fails the run', (_, bug, failures) => {
  expect(judgeFailures(bug, failures)).toContain('WRONG VIOLATION');
});
