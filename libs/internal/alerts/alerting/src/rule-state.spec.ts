import { expect, test } from 'vitest';
import { testRule } from './evaluation/test-rule.suite.ts';
import { stateOf, stepRule, type Alerts, type RuleSample } from './rule-state.ts';
import type { Rule } from './rule.ts';

const STEP_MS = 10_000;
const SAMPLE = { labels: { __name__: 'hot', instance: 'a', team: 'db', rack: 'r1' }, value: Infinity };

function step(rule: Rule, samples: readonly RuleSample[], before: Alerts = new Map(), timeMs = 0): Alerts {
  return stepRule(rule, before, { timeMs, samples, expand: (template) => template });
}

test.each([
  [{}, '.xx..x', '-ffrrf'],
  [{ forMs: 20_000 }, 'xx.xxxx.', 'pp-ppffr'],
  [{ forMs: 10_000 }, 'xx.x.xx', 'pfrprpf'],
  [{ keepFiringForMs: 20_000 }, 'x..x...', 'ffffffr'],
  [{ forMs: 10_000, keepFiringForMs: 60_000 }, 'x.x', 'p-p'],
  [{}, `x${'.'.repeat(92)}`, `f${'r'.repeat(91)}-`],
])('a rule with %j and the results %s has the states %s', (fields, results, expected) => {
  let alerts: Alerts = new Map();
  const states = results.split('').map((result, i) => {
    alerts = step(testRule('Hot', fields), result === 'x' ? [SAMPLE] : [], alerts, i * STEP_MS);
    return [...alerts.values()].map((alert) => stateOf(alert)[0]).join('') || '-';
  });
  expect(states.join('')).toBe(expected);
});

test("the rule's labels override the sample's, and an empty value removes a label", () => {
  const rule = testRule('Hot', { labels: { team: 'web', rack: '', alertname: 'Other' } });
  const [alert] = step(rule, [SAMPLE]).values();
  expect([alert?.labels, alert?.value]).toEqual([{ alertname: 'Hot', instance: 'a', team: 'web' }, '+Inf']);
});

test('too many samples and equal label sets fail the evaluation', () => {
  const samples = [SAMPLE, { ...SAMPLE, labels: { ...SAMPLE.labels, team: 'web' } }];
  expect(() => step(testRule('Hot', { limit: 1 }), samples)).toThrow(/limit of 1;/);
  expect(() => step(testRule('Hot', { labels: { team: 'all' } }), samples)).toThrow(/several alerts/);
});

test('a rule whose labels keep changing retains a bounded number of resolved alerts', () => {
  let alerts: Alerts = new Map();
  for (let i = 0; i < 20; i++)
    alerts = step(
      testRule('Hot', { limit: 2 }),
      [{ labels: { n: String(i) }, value: 1 }],
      alerts,
      i * STEP_MS,
    );
  expect([...alerts.values()].map(({ labels }) => labels['n'])).toEqual(['19', '18', '17', '16']);
});
