import { expect, test } from 'vitest';
import { Bench } from './bench.suite.ts';
import { TAKEOVER_HOLD_MS } from './rule-runner.ts';
import { encodeRules } from './rules-json.ts';
import { testRule } from './test-rule.suite.ts';

test('only transitions are committed, and a firing alert is sent every minute', async () => {
  const bench = new Bench([
    testRule('Hot', { annotations: { summary: '{{ $labels.instance }}: {{ $value }}' } }),
  ]);
  expect(await bench.after(150_000)).toEqual(['a firing']);
  expect(bench.group.entries).toHaveLength(1);
  expect(bench.sent.map(({ annotations }) => annotations['summary'])).toEqual(['a: 7', 'a: 7', 'a: 7']);
  expect(bench.evaluator.counts).toEqual({ evaluated: 30, failed: 0, missed: 0, alertWritesFailed: 0 });
  expect(bench.evaluator.countAlerts('firing')).toBe(1);
});

test('a partial result raises alerts, resolves none and is reported', async () => {
  const bench = new Bench([testRule('Hot')]);
  await bench.after();
  [bench.hosts, bench.gaps] = [['b'], ['Redis is down']];
  expect(await bench.after()).toEqual(['a firing', 'b firing']);
  expect(bench.reasons).toEqual(['partial_result']);
  bench.gaps = [];
  expect(await bench.after()).toEqual(['a resolved', 'b firing']);
});

test('rules with one expression share a query, even with different intervals', async () => {
  const bench = new Bench([testRule('A'), testRule('B'), testRule('C', { intervalMs: 10_000 })]);
  await bench.after(60_000);
  expect(bench.queries).toHaveLength(12);
  expect(bench.evaluator.counts.evaluated).toBe(30);
});

test('slow rules miss evaluations without delaying a fast rule', async () => {
  const bench = new Bench(
    ['slow1', 'slow2', 'slow3', 'fast'].map((key) => testRule(key, { expression: key })),
  );
  bench.durationMsOf = (expression) => (expression === 'fast' ? 1 : 12_000);
  await bench.after(60_000);
  bench.queries.length = 0;
  await bench.after(60_000);
  expect(bench.queries.filter(({ expression }) => expression === 'fast')).toHaveLength(12);
  expect(bench.evaluator.counts.missed).toBeGreaterThan(20);
});

test('evaluation continues after the wall clock goes back', async () => {
  const bench = new Bench([testRule('Hot')]);
  await bench.after();
  bench.clock.jumpWall(-3_600_000);
  bench.hosts = [];
  expect(await bench.after()).toEqual(['a resolved']);
  expect(bench.sent.at(-1)?.endsAtMs).toBe(bench.sent[0]?.startsAtMs);
});

test('a changed expression keeps alerts with equal labels, and changed labels replace them', async () => {
  const bench = new Bench([testRule('Hot')]);
  await bench.after();
  bench.rules = [testRule('Hot', { expression: 'hotter' })];
  expect([await bench.after(), bench.sent.length]).toEqual([['a firing'], 1]);
  bench.rules = [testRule('Hot', { labels: { team: 'web' } })];
  expect(await bench.after()).toEqual(['a resolved', 'a firing']);
});

test('a broken rule keeps its alerts, and a removed rule resolves them', async () => {
  const bench = new Bench([testRule('Hot')]);
  await bench.after();
  [bench.rules, bench.hosts] = [[testRule('Hot', { broken: 'syntax error' })], []];
  expect(await bench.after()).toEqual(['a firing']);
  bench.rules = [];
  expect(await bench.after()).toEqual(['a resolved']);
  expect(bench.sent.at(-1)).toMatchObject({ isResolved: true, expression: 'hot' });
  expect(await bench.after(15 * 60_000)).toEqual([]);
});

test.each([
  ['lacks the rule', []],
  ['has only the built-in rule that a document replaced', [testRule('Hot', { expression: 'built_in' })]],
])('a successor that %s resolves nothing until it reads the configuration', async (_, rules) => {
  const bench = new Bench([testRule('Hot')]);
  await bench.after();
  bench.evaluator.stop();
  Object.assign(bench, { rules, hosts: [], isConfigured: false }).startLeader();
  expect(await bench.after(2 * TAKEOVER_HOLD_MS)).toEqual(['a firing']);
  bench.isConfigured = true;
  expect(await bench.after()).toEqual(['a resolved']);
});

test('nothing is committed before finalise, and the alerts in memory are committed afterwards', async () => {
  const bench = new Bench([testRule('Hot')]);
  bench.group.isDurable = false;
  expect([await bench.after(), bench.sent.length]).toEqual([[], 1]);
  bench.group.isDurable = true;
  expect([await bench.after(), bench.sent.length]).toEqual([['a firing'], 1]);
});

test('many transitions are split into several entries', async () => {
  const bench = new Bench([testRule('Hot')], { entryBytesMax: 2_000 });
  bench.hosts = Array.from({ length: 100 }, (_, i) => `host-${i}`);
  expect(await bench.after()).toHaveLength(100);
  expect(Math.max(...bench.group.entries.map(({ length }) => length))).toBeLessThan(2_300);
});

test.each([
  [{ alertsMax: 1 }, 'too_many_alerts'],
  [{ bytesMax: 30 }, 'too_many_alerts'],
  [{ alertBytesMax: 25 }, 'alert_too_large'],
])('beyond the limit %j, new alerts are refused and known alerts still resolve', async (limits, reason) => {
  const bench = new Bench([testRule('Hot')], limits);
  await bench.after();
  bench.hosts = ['a-longer-name'];
  expect([await bench.after(), bench.reasons]).toEqual([['a resolved'], [reason]]);
});

test("a restricted caller sees only its hosts' alerts and no error text", async () => {
  const bench = new Bench([testRule('Hot')]);
  [bench.hosts, bench.gaps] = [['web', 'secret'], ['a report of secret is unreadable']];
  await bench.after();
  const { statuses } = bench.evaluator;
  const { data } = encodeRules(statuses, { mayRead: (host) => host === 'web', bytesMax: 10_000 });
  const alerts = [{ labels: { instance: 'web' }, state: 'firing', value: '7' }];
  expect(JSON.parse(data)).toMatchObject({
    groups: [{ rules: [{ state: 'firing', health: 'err', alerts }] }],
  });
  expect(data).not.toContain('secret');
  const whole = encodeRules(statuses, { mayRead: undefined, bytesMax: 10_000 });
  expect(encodeRules(statuses, { mayRead: undefined, bytesMax: whole.data.length - 1 }).omitted).toBe(1);
});
