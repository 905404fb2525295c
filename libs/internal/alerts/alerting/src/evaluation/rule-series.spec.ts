import { Fault, sleep } from '@ringwatch/kernel';
import { CUSTOM_SCHEMA, NO_BUCKETS, type Histogram } from '@ringwatch/promql/internal/histograms';
import { expect, test } from 'vitest';
import { documentOf, ruleOf } from '../rule-document.ts';
import type { Rule } from '../rule.ts';
import { Bench } from './bench.suite.ts';
import { TAKEOVER_HOLD_MS } from './rule-runner.ts';
import { REMOVAL_GRACE_MS } from './rule-series.ts';
import { encodeRules } from './rules-json.ts';
import { WRITE_TIMEOUT_MS } from './series-writer.ts';
import { testRule } from './test-rule.suite.ts';

const recording = (key: string, fields: Partial<Rule> = {}): Rule =>
  testRule(key, { isRecording: true, ...fields });
const never = (): Promise<void> => new Promise(() => undefined);
const unavailable = (): Promise<void> => Promise.reject(new Fault('unavailable', 'no leader'));

/** Advances the clock. @returns the distinct samples written meanwhile, as `key value`. */
async function writtenIn(bench: Bench, ms?: number): Promise<string[]> {
  bench.written.length = 0;
  await bench.after(ms);
  return [...new Set(bench.written.map(({ key, value }) => `${key} ${value}`))];
}

test("a recording rule renames its result, and its labels override and remove the sample's", async () => {
  const bench = new Bench([recording('job:hot', { labels: { team: '{{ $value }}', instance: '' } })]);
  const labels = { __name__: 'hot', instance: 'a:9100', job: 'node', team: 'db' };
  bench.samplesOf = () => [{ labels, value: Number.NaN }];
  await bench.after();
  const [key, { timeMs }] = ['job:hot{job="node",team="{{ $value }}"}', bench.queries[0]!];
  expect(bench.written[0]).toEqual({ hostId: 'job:node', key, timeMs, value: Number.NaN });
  expect([bench.sent, bench.group.entries]).toEqual([[], []]);
});

test('a series that leaves the result gets one staleness marker, also after a failed write', async () => {
  const bench = new Bench([recording('r')]);
  const { beforeWrite } = bench;
  expect(await writtenIn(bench)).toEqual(['r{instance="a"} 7']);
  Object.assign(bench, { hosts: [], beforeWrite: unavailable });
  expect([await writtenIn(bench), bench.evaluator.statuses[0]?.last?.fault?.detail]).toEqual([
    [],
    "cannot store the rule's series: no leader",
  ]);
  bench.beforeWrite = beforeWrite;
  expect(await writtenIn(bench)).toEqual(['r{instance="a"} stale']);
  expect(await writtenIn(bench)).toEqual([]);
});

test.each<[string, Partial<Rule>, Partial<Bench>]>([
  ['duplicate_series', { labels: { instance: 'all' } }, { hosts: ['a', 'b'] }],
  ['series_limit', { limit: 1 }, { hosts: ['b', 'c'] }],
  ['partial_result', {}, { hosts: ['b'], gaps: ['Redis is down'] }],
])('an evaluation that fails with %s writes neither samples nor markers', async (reason, fields, change) => {
  const bench = new Bench([recording('r', fields)]);
  await bench.after();
  Object.assign(bench, change);
  expect([await writtenIn(bench), bench.reasons]).toEqual([[], [reason]]);
});

test('the rules of a group run in order at one time, and each reads the earlier results', async () => {
  const bench = new Bench([
    testRule('Alert', { expression: 'second', order: 2 }),
    recording('second', { expression: 'first', order: 1 }),
    recording('first', { order: 0 }),
  ]);
  bench.beforeWrite = () => sleep(bench.clock, 300);
  bench.samplesOf = ({ expression, timeMs }) =>
    expression === 'hot' ||
    bench.written.some((sample) => sample.key === expression && sample.timeMs === timeMs)
      ? [{ labels: {}, value: 1 }]
      : [];
  await bench.after(7_000);
  const { timeMs } = bench.queries[0]!;
  expect(bench.queries.slice(0, 3)).toMatchObject(
    ['hot', 'first', 'second'].map((expression) => ({ expression, timeMs })),
  );
  expect(bench.sent[0]?.startsAtMs).toBe(timeMs);
});

test('an alert is held while the recording rule that it reads fails, and other alerts resolve', async () => {
  const bench = new Bench([
    recording('r'),
    testRule('Reads', { expression: 'r > 0', order: 1 }),
    testRule('Other', { expression: 'other', order: 2 }),
  ]);
  await bench.after(7_000);
  Object.assign(bench, { hosts: [], beforeWrite: unavailable });
  expect(await bench.after()).toEqual(['a firing', 'a resolved']);
  expect(bench.reasons.slice(1)).toEqual(['partial_result', undefined]);
});

test('the series of a removed rule end, unless another rule continues them', async () => {
  const bench = new Bench([recording('kept'), recording('dropped')]);
  await bench.after();
  bench.rules = [recording('moved', { name: 'kept', group: 'other', intervalMs: 60_000 })];
  expect(await writtenIn(bench, REMOVAL_GRACE_MS + 5_000)).toEqual([
    'kept{instance="a"} 7',
    'dropped{instance="a"} stale',
  ]);
});

test('an alerting rule that becomes a recording rule resolves its alerts', async () => {
  const bench = new Bench([testRule('r')]);
  await bench.after();
  bench.rules = [recording('r')];
  expect(await bench.after()).toEqual(['a resolved']);
});

const alerts = (state: string, value: string): string =>
  `ALERTS{alertname="Hot",alertstate="${state}",instance="a"} ${value}`;

test('ALERTS follows an alert from pending to firing to resolved', async () => {
  const bench = new Bench([testRule('Hot', { forMs: 10_000 })]);
  expect(await writtenIn(bench, 20_000)).toEqual([
    alerts('pending', '1'),
    alerts('firing', '1'),
    alerts('pending', 'stale'),
  ]);
  bench.hosts = [];
  expect(await writtenIn(bench, 20_000)).toEqual([alerts('firing', 'stale')]);
});

test.each([0, 3, 6, 9, 12].map((seconds) => 1_000 * seconds))(
  'an election of 3 s skips no evaluation, if it begins %i ms into the interval',
  async (phaseMs) => {
    const bench = new Bench([recording('r', { intervalMs: 15_000 })]);
    await bench.after(30_000 + phaseMs);
    bench.evaluator.stop();
    bench.startLeader(3_000);
    await bench.after(45_000);
    const times = [...new Set(bench.written.map(({ timeMs }) => timeMs))];
    const gapsMs = times.slice(1).map((timeMs, i) => timeMs - times[i]!);
    expect(new Set(gapsMs)).toEqual(new Set([15_000]));
  },
);

test('a new leader ends the ALERTS series of the alerts that it inherits', async () => {
  const bench = new Bench([testRule('Hot')]);
  await bench.after();
  bench.evaluator.stop();
  Object.assign(bench, { rules: [] }).startLeader();
  expect(await writtenIn(bench, 2 * TAKEOVER_HOLD_MS)).toEqual([alerts('firing', 'stale')]);
});

test.each([never, unavailable])(
  'failing writes (%#) change no notification of other groups',
  async (beforeWrite) => {
    const stalled = ['x', 'y', 'z'].map((group) => recording(group, { group }));
    const [healthy, failing] = [new Bench([testRule('Hot')]), new Bench([testRule('Hot'), ...stalled])];
    failing.beforeWrite = beforeWrite;
    for (const hosts of [['a'], ['b'], []])
      for (const bench of [healthy, failing])
        await Object.assign(bench, { hosts }).after(2 * WRITE_TIMEOUT_MS);
    expect(failing.sent).toEqual(healthy.sent);
    expect([
      failing.sent.length >= 4,
      failing.reasons[0],
      failing.evaluator.counts.alertWritesFailed > 0,
    ]).toEqual([true, undefined, true]);
  },
);

test('the listing has recording rules in order, in the shape of Prometheus', async () => {
  const bench = new Bench([testRule('Hot', { order: 1 }), recording('r', { labels: { team: 'web' } })]);
  await bench.after();
  const { data } = await encodeRules(bench.evaluator.statuses, {
    clock: bench.clock,
    mayRead: undefined,
    bytesMax: Infinity,
  });
  const times = { evaluationTime: expect.any(Number), lastEvaluation: expect.any(String) };
  expect((JSON.parse(data) as { groups: { rules: object[] }[] }).groups[0]?.rules).toEqual([
    { name: 'r', key: 'r', query: 'hot', labels: { team: 'web' }, health: 'ok', type: 'recording', ...times },
    expect.objectContaining({ name: 'Hot', type: 'alerting' }),
  ]);
});

test('a recording rule survives the round trip through a document, and gets no severity', () => {
  const rule = recording('key', { name: 'job:up:sum', order: 3 });
  expect(ruleOf('key', documentOf(rule), { builtIn: [] })).toEqual(rule);
});

test.each<[Record<string, string>, boolean]>([
  [{ instance: 'web:9100', job: 'node' }, true],
  [{ instance: 'web:9100', job: 'ringwatch' }, false],
  [{ instance: 'web', host_name: 'secret' }, false],
  [{ job: 'batch' }, false],
])('a caller that may read web and job:batch sees an alert with %j: %s', async (labels, isSeen) => {
  const bench = new Bench([testRule('Hot')]);
  bench.samplesOf = () => [{ labels, value: 1 }];
  await bench.after();
  const mayRead = (hostId: string): boolean => ['web', 'job:batch'].includes(hostId);
  const { data } = await encodeRules(bench.evaluator.statuses, {
    clock: bench.clock,
    mayRead,
    bytesMax: Infinity,
  });
  expect(data.includes('firing')).toBe(isSeen);
});

const HISTOGRAM: Histogram = {
  schema: 1,
  count: 3,
  sum: 4.5,
  zeroThreshold: 0,
  zeroCount: 0,
  positive: { indexes: [1, 2], counts: [1, 2] },
  negative: NO_BUCKETS,
  resetHint: 'gauge',
};

test('a histogram is reduced to the limits, counts as one series, and ends with one marker', async () => {
  const bench = new Bench([recording('r', { limit: 1 })]);
  bench.samplesOf = () => [{ labels: {}, value: 3, histogram: HISTOGRAM }];
  expect(await writtenIn(bench)).toEqual([
    'r{"~part"="0p1"} 3',
    'r{"~part"="sum"} 4.5',
    'r{"~part"="layout"} 704',
    'r 3',
  ]);
  bench.samplesOf = () => [];
  expect(await writtenIn(bench)).toEqual(['r stale']);
});

test('a result of several batches has each float and each histogram once', async () => {
  const bench = new Bench([recording('r', { limit: 500 })]);
  bench.samplesOf = () =>
    Array.from({ length: 500 }, (_, i) => ({
      labels: { i: String(i) },
      value: 3,
      histogram: i % 2 === 0 ? HISTOGRAM : undefined,
    }));
  await bench.after();
  expect(bench.written.filter(({ timeMs }) => timeMs === bench.queries[0]?.timeMs)).toHaveLength(
    250 * 4 + 250,
  );
});

test('a histogram that cannot be reduced fails the rule, whose other series are stored', async () => {
  const bench = new Bench([recording('r')]);
  const histogram = { ...HISTOGRAM, schema: CUSTOM_SCHEMA, customBounds: [1, 2, 3, 4] };
  bench.samplesOf = () => [
    { labels: { a: '1' }, value: 3, histogram },
    { labels: { a: '2' }, value: 7 },
  ];
  expect(await writtenIn(bench)).toEqual(['r{a="2"} 7']);
  expect(bench.reasons).toEqual(['histogram_too_large']);
});

test('a rule cannot record a series that would pass for a part', async () => {
  const bench = new Bench([recording('r')]);
  bench.samplesOf = () => [{ labels: { '~part': 'sum' }, value: 1 }];
  expect(await writtenIn(bench)).toEqual([]);
  expect(bench.reasons).toEqual(['invalid_recording_rule']);
});
