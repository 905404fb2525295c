import type { StoredAlert } from '@ringwatch/cluster';
import { expect, test } from 'vitest';
import { listSystemProblems, listSystemWarnings } from './system-problems.ts';

const FIRING = { firedAtMs: 1 };

function problemsOf(
  key: string,
  states: readonly Partial<StoredAlert>[],
  list = listSystemProblems,
): string[] {
  const alerts = new Map<string, StoredAlert>();
  for (const [i, state] of states.entries())
    alerts.set(`${i}`, {
      labels: {},
      annotations: { summary: `s${i}` },
      value: '1',
      activeAtMs: 0,
      ...state,
    });
  return list(new Map([[key, { alerts }]]));
}

test('only firing alerts are problems', () => {
  const states = [{}, FIRING, { ...FIRING, resolvedAtMs: 2 }];
  expect(problemsOf('RingwatchRuleFailing', states)).toEqual(['RingwatchRuleFailing: s1']);
});

test.each(['HostOffline', 'RingwatchBrokerDown', 'RingwatchOwnRule'])('%s is not listed', (key) => {
  expect(problemsOf(key, [FIRING])).toEqual([]);
});

test('the alerts of a rule past the tenth are counted', () => {
  const states = Array.from({ length: 500 }, () => FIRING);
  expect(problemsOf('RingwatchTargetDown', states).slice(10)).toEqual([
    'RingwatchTargetDown: 490 more; see ringwatch alerts',
  ]);
});

test('a rule that is not listed as a problem is a warning', () => {
  expect(problemsOf('RingwatchHistoryLost', [FIRING])).toEqual([]);
  expect(problemsOf('RingwatchHistoryLost', [FIRING], listSystemWarnings)).toEqual([
    'RingwatchHistoryLost: s0',
  ]);
});

const failureOf = (rule: string) => [{ ...FIRING, labels: { rule } }];

test.each([
  ['a critical alert', 'RingwatchNoLeader'],
  ['a problem of ringwatch', 'RingwatchCertificateExpiring'],
  ["the alerts of a user's rule", 'Own'],
])('a failure that hides %s is a problem', (_, rule) => {
  expect(problemsOf('RingwatchRuleFailing', failureOf(rule))).toEqual(['RingwatchRuleFailing: s0']);
  expect(problemsOf('RingwatchRuleFailing', failureOf(rule), listSystemWarnings)).toEqual([]);
});

test.each(['HostMemoryLow', 'HostServiceFailed'])(
  'a failure that hides the warnings of %s is a warning',
  (rule) => {
    const key = 'RingwatchRuleTruncated';
    expect(problemsOf(key, failureOf(rule))).toEqual([]);
    expect(problemsOf(key, failureOf(rule), listSystemWarnings)).toEqual([`${key}: s0`]);
  },
);

test('an alert that is held for an offline host is not listed', () => {
  expect(problemsOf('RingwatchTargetDown', [{ ...FIRING, annotations: { data_missing: 'x' } }])).toEqual([]);
});

test.each(['RingwatchRuleFailing', 'RingwatchBrokerDown', 'HostMemoryLow', 'HostServiceFailed'])(
  '%s is no warning',
  (key) => {
    expect(problemsOf(key, [FIRING], listSystemWarnings)).toEqual([]);
  },
);
