/** A sender's series must not change the built-in alerts about ringwatch or about other hosts. */
import { isDeepStrictEqual } from 'node:util';
import {
  BUILT_IN_RULES,
  builtInRule,
  digestAlert,
  stepRule,
  type Rule,
  type RuleQuery,
  type RuleQueryResult,
} from '@ringwatch/alerting';
import { toFault } from '@ringwatch/kernel';
import { controlEntry } from '@ringwatch/partition';
import { expect, test } from 'vitest';
import { seedList } from '../../../../../../../tools/services/seeds.mjs';
import { reportOf } from '../../query-bench.suite.ts';
import type { QueryThread } from '../../thread/query-thread.ts';
import { PushingCluster } from '../push-down/pushing-cluster.suite.ts';
import { DISRUPTIONS, IsolationScenario, SENDER } from './rule-isolation.suite.ts';

const SEEDS = seedList('ISOLATION_SEEDS', { quick: 1, full: 12 });
/** Low enough for a small flood to exceed it. */
const LIMIT = 20;
const OFFLINE = builtInRule('HostOffline')!;
const { signal } = new AbortController();

function run(
  thread: QueryThread,
  rule: Rule,
  time: number,
  more: Partial<RuleQuery> = {},
): Promise<RuleQueryResult> {
  const { expression, isolation } = rule;
  return thread.run(
    'rule',
    { expression, isolation, timeMs: time * 1_000, samplesMax: LIMIT, templates: [], ...more },
    signal,
  );
}

/** By rule: its error, or the alerts that do not describe the sender's own hosts. */
async function evaluateAll(
  thread: QueryThread,
  time: number,
  rules = BUILT_IN_RULES,
): Promise<Record<string, string[]>> {
  const outcomes: Record<string, string[]> = {};
  for (const rule of rules) {
    const isAboutHosts = builtInRule(rule.key)?.isolation === 'hosts';
    try {
      const { samples } = await run(thread, rule, time);
      const alerts = stepRule(rule, new Map(), { timeMs: 0, samples, expand: (text) => text });
      const lines = Array.from(alerts, ([id, { value }]) => `${id} ${value}`);
      outcomes[rule.key] = lines.filter((line) => !isAboutHosts || !line.includes(SENDER)).sort();
    } catch (error) {
      outcomes[rule.key] = [`error: ${toFault(error).detail}`];
    }
  }
  return outcomes;
}

/** The seed selects scans, the head or push-down. */
function openThread({ bench }: IsolationScenario, seed: number): QueryThread {
  if (seed % 3 === 2) return new PushingCluster(bench).threadOf('a');
  const thread = seed % 3 === 1 ? bench.headThread() : bench.thread();
  thread.prepare();
  return thread;
}

test.each(SEEDS)('no sender changes the alerts of others (seed %i)', { timeout: 300_000 }, async (seed) => {
  const scenario = new IsolationScenario(seed);
  const thread = openThread(scenario, seed);
  await scenario.fill();
  const expected = await evaluateAll(thread, scenario.time);
  const firing = BUILT_IN_RULES.filter(({ key }) => expected[key]?.[0]?.includes('alertname'));
  expect(firing).toEqual(
    expect.arrayContaining(BUILT_IN_RULES.filter(({ isolation }) => isolation === 'hosts')),
  );
  expect(firing.filter(({ isolation }) => isolation === 'system').length).toBeGreaterThan(15);
  for (const disruption of DISRUPTIONS) await scenario.disrupt(disruption);
  expect(await evaluateAll(thread, scenario.time)).toEqual(expected);
});

test.each([
  ['forgery', 'RingwatchAccessRulesStale'],
  ['forgery', 'RingwatchTargetDown'],
  ['forgery', 'HostOffline'],
  ['collisions', 'HostOffline'],
  ['collisions', 'HostMemoryLow'],
  ['many series', 'RingwatchScrapeConfigInvalid'],
] as const)(
  'without isolation, the fuzzer finds that %s affect(s) %s',
  { tags: ['full'] },
  async (disruption, key) => {
    const { isolation: _, ...exposed } = builtInRule(key)!;
    let isAffected = false;
    for (const seed of SEEDS) {
      const scenario = new IsolationScenario(seed);
      const thread = scenario.bench.thread();
      await scenario.fill();
      const expected = await evaluateAll(thread, scenario.time, [exposed]);
      await scenario.disrupt(disruption);
      isAffected = !isDeepStrictEqual(await evaluateAll(thread, scenario.time, [exposed]), expected);
      if (isAffected) break;
    }
    expect(isAffected).toBe(true);
  },
);

test.each([0, 1, 2])('retired hosts leave every built-in rule about hosts (read path %i)', async (seed) => {
  const scenario = new IsolationScenario(seed);
  await scenario.fill();
  const labels = { alertname: 'HostOffline', severity: 'critical', job: 'node', instance: 'db-2' };
  await scenario.write([{ ...labels, __name__: 'ALERTS', alertstate: 'firing' }]);
  const thread = openThread(scenario, seed);
  const alertedHosts = async (): Promise<Set<string | undefined>> => {
    const hosts = new Set<string | undefined>();
    for (const rule of BUILT_IN_RULES.filter(({ isolation }) => isolation === 'hosts')) {
      const { samples } = await run(thread, rule, scenario.time, { alertDigests: [digestAlert(labels)] });
      for (const { hostId } of samples) hosts.add(hostId);
    }
    return hosts;
  };
  expect(await alertedHosts()).toEqual(new Set(['db-1', 'db-2', 'pod-7']));
  for (const hostId of ['db-1', 'db-2']) {
    const { log, replica } = scenario.bench.benchOf(hostId);
    await log.propose(controlEntry('retire', { hostId, by: 'ops' }, replica.nowMs));
  }
  expect(await alertedHosts()).toEqual(new Set(['pod-7']));
});

test.each([0, 1, 2])('a host that was never online is not offline (read path %i)', async (seed) => {
  const scenario = new IsolationScenario(seed);
  const { bench } = scenario;
  const send = (hostId: string, ageSeconds: number, intervalMs: number) =>
    bench.submit({ ...reportOf(hostId, Math.floor(bench.now) - ageSeconds, { load1: 1 }), intervalMs });
  await send('imported', 600, 0);
  await send('restored', 600, 1_000);
  await send('script', 10, 0);
  await send('script', 0, 0);
  await send('job', 0, 0);
  await send('long-gone', 90_000, 1_000);
  await bench.advance(240);
  const { samples } = await run(openThread(scenario, seed), OFFLINE, bench.now);
  expect(new Set(samples.map(({ hostId }) => hostId))).toEqual(new Set(['restored', 'script']));
});

test('a host is due, then late, and offline for longer than a day', { tags: ['full'] }, async () => {
  const scenario = new IsolationScenario(0);
  const { bench } = scenario;
  await bench.submit({ ...reportOf('db-1', Math.floor(bench.now), { load1: 1 }), intervalMs: 60_000 });
  const thread = openThread(scenario, 0);
  const readAfter = async (seconds: number): Promise<unknown> => {
    await bench.advance(seconds);
    const { samples } = await run(thread, { ...OFFLINE, expression: 'up' }, bench.now, {
      marksLateHosts: true,
    });
    return samples.map(({ value, lateness }) => [value, lateness]);
  };
  expect(await readAfter(10)).toEqual([[1, undefined]]);
  expect(await readAfter(55)).toEqual([[1, 'due']]);
  expect(await readAfter(35)).toEqual([[1, 'late']]);
  const { samples } = await run(thread, OFFLINE, bench.now);
  expect(samples).toEqual([]);
  await bench.advance(26 * 3_600);
  expect((await run(thread, OFFLINE, bench.now)).samples).toMatchObject([{ hostId: 'db-1', value: 0 }]);
});

test('the ALERTS series of a real alert sustains it', async () => {
  const scenario = new IsolationScenario(1);
  const labels = { alertname: 'HostOffline', severity: 'critical', job: 'node', instance: 'db-3' };
  await scenario.write([{ ...labels, __name__: 'ALERTS', alertstate: 'firing' }]);
  const { samples } = await run(scenario.bench.thread(), OFFLINE, scenario.time, {
    alertDigests: [digestAlert(labels)],
  });
  expect(samples).toMatchObject([{ hostId: 'db-3' }]);
});

test.each(['a', 'b'])(
  "hosts that exceed the query's series limit are truncated and named at broker %s",
  async (id) => {
    const scenario = new IsolationScenario(1);
    const thread = new PushingCluster(scenario.bench, { limits: { seriesMax: 1_000 } }).threadOf(id);
    const hostIds = [1, 2, 3, 4].map((i) => `${SENDER}-${i}`);
    const labels = { __name__: 'agent_problem', kind: 'data_dropped', job: 'node' };
    for (const instance of hostIds)
      await scenario.write(Array.from({ length: 300 }, (_, n) => ({ ...labels, instance, n: `${n}` })));
    await scenario.write([{ ...labels, instance: 'db-1' }]);
    const result = await run(thread, builtInRule('RingwatchAgentDataDropped')!, scenario.time);
    expect(result.samples.map(({ hostId }) => hostId)).toContain('db-1');
    expect(result.truncatedHosts?.toSorted()).toEqual(hostIds);
  },
);
