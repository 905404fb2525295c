import { describe, expect, test } from 'vitest';
import { builtInRule, BUILT_IN_RULES } from '../built-in-rules.ts';
import { digestAlert } from '../isolation/input-filter.ts';
import { ruleOf } from '../rule-document.ts';
import type { RuleSample } from '../rule-state.ts';
import { Bench } from './bench.suite.ts';
import { testRule } from './test-rule.suite.ts';

function samplesOf(hostId: string, count: number, text = ''): RuleSample[] {
  return Array.from({ length: count }, (_, i) => ({
    labels: { instance: hostId, n: text + i },
    value: 1,
    hostId,
  }));
}

describe.each([
  ['count', { alertsMax: 200 }],
  ['memory', { bytesMax: 200 * 1_040 }],
])('the %s of alerts', (_resource, limits) => {
  test.each([1, 2, 40])('has a share for a new rule after %i rule(s) have filled it', async (count) => {
    const bench = new Bench(
      Array.from({ length: count }, (_, i) => testRule(`Flood${i}`)),
      limits,
    );
    bench.samplesOf = ({ expression }) =>
      samplesOf(expression, expression === 'hot' ? 300 : 1, 'x'.repeat(1_000));
    const filled = await bench.after();
    expect(filled.length).toBeGreaterThanOrEqual(200);
    expect(filled.length).toBeLessThanOrEqual(count === 1 ? 202 : 450);
    expect(new Set(bench.reasons)).toEqual(new Set(['too_many_alerts']));
    bench.rules = [...bench.rules, testRule('Late', { expression: 'late' })];
    expect(await bench.after()).toContain('late firing');
  });

  test('passes from a flooding host to another host of the same rule, also after a failover', async () => {
    const bench = new Bench([testRule('Down', { isolation: 'hosts' })], limits);
    const flood = samplesOf('web', 300, 'x'.repeat(1_000));
    bench.samplesOf = () => flood;
    await bench.after();
    bench.startLeader();
    bench.samplesOf = () => [...flood, ...samplesOf('db', 1, 'x'.repeat(1_000))];
    expect(await bench.after()).toContain('db firing');
    bench.samplesOf = () => flood;
    expect(await bench.after()).toContain('db resolved');
  });

  test("passes from a sender's many hosts to a host with another prefix", async () => {
    const bench = new Bench([testRule('Down', { isolation: 'hosts' })], limits);
    const flood = Array.from({ length: 300 }, (_, i) => samplesOf(`web-${i}`, 1, 'x'.repeat(1_000))).flat();
    bench.samplesOf = () => flood;
    await bench.after();
    bench.samplesOf = () => [...flood, ...samplesOf('worker', 1, 'x'.repeat(1_000))];
    expect(await bench.after()).toContain('worker firing');
  });
});

test('equal hosts do not displace known alerts', async () => {
  const bench = new Bench([testRule('Down', { isolation: 'hosts' })], { alertsMax: 1 });
  bench.hosts = ['b'];
  await bench.after();
  bench.hosts = ['a', 'b'];
  expect(await bench.after()).toEqual(['b firing']);
});

test('a truncation holds only the alerts of its host, and names that host', async () => {
  const bench = new Bench([testRule('Down', { isolation: 'hosts' })]);
  bench.hosts = ['db', 'web'];
  await bench.after();
  bench.hosts = [];
  bench.truncatedHosts = ['web'];
  expect(await bench.after()).toEqual(['db resolved', 'web firing']);
  expect(bench.evaluator.statuses[0]?.last?.fault?.detail).toContain('"web"');
});

test('the held alerts of a host whose labels keep changing are bounded', async () => {
  const bench = new Bench([testRule('Down', { isolation: 'hosts' })]);
  bench.truncatedHosts = ['web'];
  bench.samplesOf = ({ timeMs }) => samplesOf('web', 1_000, `${timeMs}-`);
  expect(await bench.after(16_000)).toHaveLength(2_000);
});

test("a user's rule does not share the isolated query of a built-in rule", async () => {
  const bench = new Bench([testRule('Own', { isolation: 'system' }), testRule('Copy')]);
  await bench.after();
  expect(new Set(bench.queries.map(({ isolation }) => isolation))).toEqual(new Set(['system', undefined]));
});

test('a rule that reads ALERTS gets the digests of the active HostOffline alerts', async () => {
  const bench = new Bench([builtInRule('HostOffline')!]);
  await bench.after(31_000);
  const labels = { alertname: 'HostOffline', instance: 'a', severity: 'critical' };
  expect(bench.queries.at(-1)?.alertDigests).toEqual([digestAlert(labels)]);
});

test.each([
  ['access_rules_age_seconds{app="broker"} > 600', 'system'],
  ['access_rules_age_seconds{job="scraped"} > 60', undefined],
  ['access_rules_age_seconds > 60 unless on () maintenance', undefined],
  ['(', undefined],
])('a built-in rule that is replaced by %s has the isolation %s', (expression, isolation) => {
  const rule = ruleOf(
    'RingwatchAccessRulesStale',
    { expression, severity: 'info' },
    { builtIn: BUILT_IN_RULES },
  );
  expect(rule.isolation).toBe(isolation);
});
