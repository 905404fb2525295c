import { sleep } from '@ringwatch/kernel';
import { expect, test } from 'vitest';
import { heartbeatRule } from '../heartbeat.ts';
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

test('a backlog of infrequent rules makes a frequent group miss no evaluation', async () => {
  const backlog = Array.from({ length: 200 }, (_, i) =>
    testRule(`Rare${i}`, { expression: `rare${i}`, intervalMs: 60_000 }),
  );
  const group = [
    testRule('recorded', { expression: 'first', isRecording: true, group: 'frequent', order: 0 }),
    testRule('Hot', { expression: 'second', group: 'frequent', order: 1 }),
  ];
  const bench = new Bench([...backlog, ...group]);
  bench.hosts = [];
  bench.durationMsOf = () => 900;
  await bench.after(120_000);
  expect(bench.queries.filter(({ expression }) => expression === 'second').length).toBeGreaterThan(22);
  expect(bench.evaluator.counts.missed).toBe(0);
});

test('evaluation continues after the wall clock goes back', async () => {
  const bench = new Bench([testRule('Hot')]);
  await bench.after();
  bench.clock.jumpWall(-3_600_000);
  bench.hosts = [];
  expect(await bench.after()).toEqual(['a resolved']);
  expect(bench.sent.at(-1)?.endsAtMs).toBe(bench.sent.at(-1)?.startsAtMs);
  expect(bench.sent.at(-1)?.endsAtMs).toBeLessThanOrEqual(bench.clock.nowMs());
});

test('an alert does not end before its start after a small step back', async () => {
  const bench = new Bench([testRule('Hot')]);
  await bench.after();
  bench.clock.jumpWall(-120_000);
  bench.hosts = [];
  expect(await bench.after()).toEqual(['a resolved']);
  expect(bench.sent.at(-1)?.endsAtMs).toBe(bench.sent[0]?.startsAtMs);
});

test('the timers of an alert run again after each correction by a year', async () => {
  const bench = new Bench([testRule('Hot', { forMs: 60_000, keepFiringForMs: 60_000 })]);
  const afterCorrection = (ms: number) => {
    bench.clock.jumpWall(-365 * 86_400_000);
    return bench.after(ms);
  };
  expect(await bench.after(20_000)).toEqual(['a pending']);
  expect(await afterCorrection(90_000)).toEqual(['a firing']);
  bench.hosts = [];
  expect(await bench.after(20_000)).toEqual(['a firing']);
  expect(await afterCorrection(90_000)).toEqual(['a resolved']);
  expect(await afterCorrection(20 * 60_000)).toEqual([]);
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
  const { data } = await encodeRules(statuses, {
    clock: bench.clock,
    mayRead: (host) => host === 'web',
    bytesMax: 10_000,
  });
  const alerts = [{ labels: { instance: 'web' }, state: 'firing', value: '7' }];
  expect(JSON.parse(data)).toMatchObject({
    groups: [{ rules: [{ state: 'firing', health: 'err', alerts }] }],
  });
  expect(data).not.toContain('secret');
  const whole = await encodeRules(statuses, { clock: bench.clock, mayRead: undefined, bytesMax: 10_000 });
  expect(
    (await encodeRules(statuses, { clock: bench.clock, mayRead: undefined, bytesMax: whole.data.length - 1 }))
      .omitted,
  ).toBe(1);
});

test("a restricted caller sees no result of a template's query, even after a rule change", async () => {
  const template = '{{ range query "all" }}{{ .Labels.instance }}{{ end }}';
  const bench = new Bench([
    testRule('Hot', { labels: { peers: template }, annotations: { all: template, own: '{{ $value }}' } }),
  ]);
  bench.hosts = ['web', 'secret'];
  await bench.after();
  expect(bench.sent[0]).toMatchObject({ labels: { peers: 'websecret' }, annotations: { all: 'websecret' } });
  expect(JSON.stringify(bench.written.filter(({ hostId }) => hostId === 'web'))).toMatch(
    /^(?!.*secret).*ALERTS/,
  );
  bench.evaluator.stop();
  bench.rules = [testRule('Hot')];
  const { data } = await encodeRules(bench.evaluator.statuses, {
    clock: bench.clock,
    mayRead: (host) => host === 'web',
    bytesMax: 9_999,
  });
  expect(data).toContain('"own":"7"');
  expect(data).not.toContain('secret');
});

test('beyond a default limit, alerts fire up to the limit and none resolves', async () => {
  const bench = new Bench([testRule('Hot', { limit: 2, isCapped: true })]);
  await bench.after();
  bench.hosts = ['b', 'c', 'a', 'd'];
  expect(await bench.after()).toEqual(['a firing', 'b firing', 'c firing']);
  expect(bench.reasons).toEqual(['alert_limit']);
});

test('a rule reads the ALERTS that an earlier rule of its group has just raised', async () => {
  const bench = new Bench([
    testRule('B', { order: 1, expression: 'hot unless on () ALERTS' }),
    testRule('A', { order: 0 }),
  ]);
  bench.beforeWrite = () => sleep(bench.clock, 100);
  bench.samplesOf = ({ expression, timeMs }) => {
    const isInhibited = expression !== 'hot' && bench.written.some((sample) => sample.timeMs === timeMs);
    return isInhibited ? [] : [{ labels: {}, value: 1 }];
  };
  await bench.after(20_000);
  expect(bench.sent.map(({ labels }) => labels['alertname'])).toEqual(['A']);
});

test('an offset shifts the stored series, and rules with different offsets share no query', async () => {
  const bench = new Bench([testRule('A'), testRule('B', { queryOffsetMs: 60_000 })]);
  await bench.after();
  const timeOf = (name: string) => bench.written.find(({ key }) => key.includes(`"${name}"`))?.timeMs ?? 0;
  expect(timeOf('A') - timeOf('B')).toBe(60_000);
  expect(bench.queries.slice(0, 2).map(({ queryOffsetMs }) => queryOffsetMs)).toEqual([undefined, 60_000]);
});

test('a listing that is too large omits inactive rules first', async () => {
  const quiet = Array.from({ length: 50 }, (_, i) => testRule(`Quiet${i}`, { expression: 'quiet' }));
  const bench = new Bench([...quiet, testRule('Hot')]);
  bench.samplesOf = ({ expression }) => (expression === 'hot' ? [{ labels: {}, value: 1 }] : []);
  await bench.after();
  const { data, omitted, omittedRules } = await encodeRules(bench.evaluator.statuses, {
    clock: bench.clock,
    mayRead: undefined,
    bytesMax: 2_000,
  });
  expect(data.length).toBeLessThan(2_000);
  expect(data).toContain('"alertname":"Hot"');
  expect([omitted, omittedRules > 40]).toEqual([0, true]);
});

test('after downtime, a pending alert fires only if the delayed samples confirm it', async () => {
  const bench = new Bench([testRule('Hot', { forMs: 25_000 })]);
  bench.hosts = ['blip', 'lasting'];
  await bench.after();
  bench.evaluator.stop();
  await bench.after(30_000);
  bench.startLeader();
  expect(await bench.after()).toEqual(['blip pending', 'lasting pending']);
  bench.hosts = ['lasting'];
  expect(await bench.after(TAKEOVER_HOLD_MS)).toEqual(['lasting firing']);
  expect(bench.sent).toHaveLength(1);
});

test('only the rules outside ordered groups share a read barrier', async () => {
  const bench = new Bench([
    testRule('recorded', { expression: 'first', isRecording: true, group: 'ordered' }),
    testRule('Dependent', { expression: 'recorded', group: 'ordered' }),
    testRule('Hot'),
  ]);
  await bench.after();
  const shares = Object.fromEntries(bench.queries.map((query) => [query.expression, query.sharesBarrier]));
  expect(shares).toEqual({ first: false, recorded: false, hot: true });
});

test('the heartbeat stops while its evaluation hangs, but other alerts are still repeated', async () => {
  const bench = new Bench([heartbeatRule(15_000), testRule('Hot')]);
  const namesAfter = async (ms: number) => {
    await bench.after(ms);
    return [...new Set(bench.sent.splice(0).map(({ labels }) => labels['alertname'] ?? ''))].sort();
  };
  expect(await namesAfter(20_000)).toEqual(['Hot', 'RingwatchHeartbeat']);
  bench.durationMsOf = () => 3_600_000;
  await namesAfter(90_000);
  expect(await namesAfter(120_000)).toEqual(['Hot']);
});

test('labels that two rules raise are resolved only when both rules have ended', async () => {
  const bench = new Bench(['first', 'second'].map((key) => testRule(key, { name: 'Twin', expression: key })));
  const raising = new Set(['first', 'second']);
  bench.samplesOf = ({ expression }) =>
    raising.has(expression) ? [{ labels: { instance: 'a' }, value: 1 }] : [];
  await bench.after();
  raising.delete('first');
  expect((await bench.after(130_000)).sort()).toEqual(['a firing', 'a resolved']);
  expect(bench.sent.filter(({ isResolved }) => isResolved)).toEqual([]);
  raising.clear();
  await bench.after();
  expect(bench.sent.at(-1)).toMatchObject({ isResolved: true });
});
