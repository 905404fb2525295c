import { describe, expect, test } from 'vitest';
import { importWithBug } from '../../../../../../tools/services/planted-bug.mjs';
import { seedList } from '../../../../../../tools/services/seeds.mjs';
import { BUILT_IN_RULES, builtInRule } from '../built-in-rules.ts';
import { HOST_LIVENESS, LIVENESS } from '../built-in/host-liveness.ts';
import { Bench } from './bench.suite.ts';
import { HostBench, STEP_MS, type Sample } from './host-bench.suite.ts';
import { Machine, runHostModel, type MachineKind } from './host-model.suite.ts';
import { findInputs } from './rule-inputs.ts';
import { testRule } from './test-rule.suite.ts';
import { parse } from '@ringwatch/promql';

const MINUTE = 60_000;
const LONG = { timeout: 120_000 };
const KINDS: readonly MachineKind[] = ['agent', 'failing exporter', 'silent exporter'];
const HELD = [{ annotations: { data_missing: expect.stringContaining('The data is missing') } }];
const FULL = '{__name__=~"filesystem_available_bytes|node_filesystem_avail_bytes"} < 10';

/** A machine with a full disk and errors, and a user's rule `Own`, after five minutes. */
async function setUp(expression: string, kind: MachineKind = 'agent'): Promise<[Machine, HostBench]> {
  const machine = new Machine('db-1', kind);
  machine.isFull = true;
  machine.hasErrors = true;
  const own = testRule('Own', { expression, intervalMs: STEP_MS });
  const hosts = new HostBench(['HostOffline', own], () => machine.read());
  await hosts.run(5 * MINUTE);
  return [machine, hosts];
}

const countResolutions = ({ bench }: HostBench): number =>
  bench.sent.filter(({ labels, isResolved }) => isResolved && labels['alertname'] === 'Own').length;

describe('the model of machines and receivers', () => {
  test.each(seedList('HOST_SEEDS', { quick: 2, full: 40 }))('holds with seed %i', LONG, async (seed) => {
    await expect(runHostModel(seed, 60)).resolves.toBeUndefined();
  });

  const HOLD = 'evaluation/hold.ts';
  const MACHINES = 'evaluation/machine-states.ts';
  test.each([
    [HOLD, "if (state === 'offline') return { text: HOST_SILENT };", '', 'resolved while|wrong data_missing'],
    [HOLD, '!hasReturned && !isDue', '!isDue', 'resolved while'],
    [HOLD, ' ?? other;', ';', 'resolved while'],
    [MACHINES, '[state, sample.lateness]', '[state]', 'Errors resolved while'],
    [MACHINES, 'const alert of offline', 'const alert of []', 'exporter: .* resolved while'],
    ['evaluation/alert-store.ts', 'other.annotations[', 'alert.annotations[', 'wrong data_missing'],
    ['evaluation/host-queries.ts', "isolation: 'hosts',", '', 'outlasts its trouble'],
    ['delivery/webhook-record.ts', 'precedesLedger && ', '', 'never got|ended before'],
    ['delivery/webhook-record.ts', ' && alert.endsAtMs >= addedAtMs', '', 'ended before'],
    ['delivery/message-queue.ts', "state !== 'resolved' || ", '', 'another incident|pager has .* wrong'],
  ] as const)(
    'finds a planted bug in %s: %s',
    { ...LONG, tags: ['full'] },
    async (file, from, to, violation) => {
      const planted = await importWithBug<{ runHostModel: typeof runHostModel }>(
        new URL('..', import.meta.url),
        [file, from, to],
        'evaluation/host-model.suite.ts',
      );
      const runSeeds = async (): Promise<void> => {
        for (let seed = 1; seed <= 20; seed++) await planted.runHostModel(seed, 60);
      };
      await expect(runSeeds()).rejects.toThrow(new RegExp(violation));
    },
  );
});

describe.each(KINDS)("a user's alert about a machine (%s)", (kind) => {
  test.each([
    FULL,
    'sum by (instance) (rate(errors_total[2m])) > 0',
    'errors_total - errors_total offset 4m > 0',
  ])('outlasts an outage and a failover: %s', async (expression) => {
    const [machine, hosts] = await setUp(expression, kind);
    machine.setAlive(false);
    await hosts.run(7 * MINUTE);
    hosts.bench.evaluator.stop();
    hosts.bench.startLeader();
    await hosts.run(7 * MINUTE);
    expect(hosts.active('Own')).toMatchObject(HELD);
    machine.setAlive(true);
    await hosts.run(7 * MINUTE);
    expect(hosts.active('Own').map(({ annotations }) => annotations)).toEqual([{}]);
    expect(countResolutions(hosts)).toBe(0);
  });

  test('resolves as soon as the machine returns repaired', async () => {
    const [machine, hosts] = await setUp(FULL, kind);
    machine.setAlive(false);
    await hosts.run(7 * MINUTE);
    machine.isFull = false;
    machine.setAlive(true);
    await hosts.run(2 * STEP_MS);
    expect(hosts.active('Own')).toEqual([]);
  });
});

test.each(['up == 0', 'absent(load1{instance="db-1"})'])(
  '%s fires and resolves as usual',
  async (expression) => {
    const [machine, hosts] = await setUp(expression);
    machine.setAlive(false);
    await hosts.run(7 * MINUTE);
    expect(hosts.active('Own').map(({ annotations }) => annotations)).toEqual([{}]);
    machine.setAlive(true);
    await hosts.run(2 * STEP_MS);
    expect(hosts.active('Own')).toEqual([]);
  },
);

test.each([0, 7])('new labels resolve the old alert, after an outage of %i minutes', async (minutes) => {
  const [machine, hosts] = await setUp(FULL);
  machine.setAlive(false);
  await hosts.run(minutes * MINUTE);
  machine.labels = { env: 'production' };
  machine.setAlive(true);
  await hosts.run(2 * STEP_MS);
  expect(hosts.active('Own').map(({ labels }) => labels['env'])).toEqual(['production']);
});

test.each([
  ['a pod', { job: 'pods', instance: '10.0.0.7:8080' }, 'queue_length'],
  ['a job', { job: 'backup' }, 'queue_length'],
  ['a removed node exporter', { job: 'node', instance: 'db-1:9100' }, 'node_load1'],
])('%s holds nothing', async (_subject, target, name) => {
  let value: Sample[1] = 1;
  const read = (): Sample[] => ['up', name].map((each) => [{ __name__: each, ...target }, value]);
  const hosts = new HostBench(['HostOffline', testRule('Own', { expression: `${name} > 0` })], read);
  await hosts.run(5 * MINUTE);
  expect(hosts.active('Own')).toHaveLength(1);
  value = 'stale';
  await hosts.run(6 * STEP_MS);
  expect(hosts.active('Own')).toEqual([]);
});

test('an alert that stays in the result costs no query', async () => {
  const [, hosts] = await setUp(FULL);
  expect(hosts.active('Own')).toHaveLength(1);
  expect(hosts.bench.queries.filter(({ templates }) => templates.length === 0)).toEqual([]);
});

test('a failed query of the machines resolves nothing', async () => {
  const bench = new Bench([testRule('Own')]);
  await bench.after();
  bench.samplesOf = ({ expression }) =>
    expression === HOST_LIVENESS ? Promise.reject(new Error('slow')) : [];
  expect(await bench.after()).toEqual(['a firing']);
  expect(bench.reasons).toEqual(['partial_result']);
});

test('HostOffline and a held alert last for 26 hours, until the host is retired', LONG, async () => {
  const rules = [builtInRule('HostOffline')!, testRule('Own')];
  const bench = new Bench(rules.map((rule) => ({ ...rule, intervalMs: MINUTE })));
  const host = { labels: { job: 'ringwatch', instance: 'a' }, value: LIVENESS.offline };
  bench.samplesOf = () => [host];
  await bench.after(3 * MINUTE);
  bench.samplesOf = ({ expression }) => (expression === 'hot' ? [] : [host]);
  expect(await bench.after(26 * 60 * MINUTE)).toEqual(['a firing', 'a firing']);
  expect(bench.sent.filter(({ isResolved }) => isResolved)).toEqual([]);
  bench.samplesOf = () => [];
  expect(await bench.after(3 * MINUTE)).toEqual(['a resolved', 'a resolved']);
});

test('each built-in rule has a valid expression without its conditions', () => {
  for (const { expression } of BUILT_IN_RULES)
    expect(() => parse(findInputs(expression).unfiltered)).not.toThrow();
});
