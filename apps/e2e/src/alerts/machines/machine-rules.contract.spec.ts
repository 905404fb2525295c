/** Each built-in rule about hosts and checks in five shapes of failure, from the agent and node exporter. */
// @module-tag node-exporter
import {
  BUILT_IN_RULES,
  compileTemplate,
  HostAlerts,
  hostTraitsOf,
  readsAlerts,
  stateOf,
  stepRule,
  type Alerts,
  type Rule,
  type RuleSample,
} from '@ringwatch/alerting';
import { evaluate, MemorySource, parse, type SeriesSource } from '@ringwatch/promql';
import { beforeAll, describe, expect, test } from 'vitest';
import { ROWS, type Row, type Shape } from './failure-shapes.ts';
import { END_MS, FAILURE_MS, recordMachines, recordTargets, REPAIR_MS } from './record-shape.ts';

type Alert = NonNullable<ReturnType<Alerts['get']>>;

/** The other rules are about ringwatch itself. */
const RULES = BUILT_IN_RULES.filter(
  ({ name }) => !name.startsWith('Ringwatch') || name === 'RingwatchTargetDown',
);

/** Returns the result of an expression by evaluation time. */
async function query(
  expression: string,
  source: SeriesSource,
  time: { startMs: number; endMs: number; stepMs: number },
): Promise<Map<number, RuleSample[]>> {
  const { value } = await evaluate(parse(expression), { source, time });
  const results = new Map<number, RuleSample[]>();
  for (const { labels, timestamps, values } of 'series' in value ? value.series : [])
    for (const [i, timeMs] of timestamps.entries())
      results.set(timeMs, [...(results.get(timeMs) ?? []), { labels, value: values[i] as number }]);
  return results;
}

/** Adds the `ALERTS` series of the previous evaluation. */
function withAlerts(source: SeriesSource, alerts: Alerts, timeMs: number): SeriesSource {
  const own = new MemorySource();
  for (const alert of alerts.values())
    if (stateOf(alert) !== 'resolved')
      own.add({ ...alert.labels, __name__: 'ALERTS', alertstate: stateOf(alert) }, [[timeMs, 1]]);
  return {
    select: (request, signal) =>
      (request.matchers.some(({ value }) => value === 'ALERTS') ? own : source).select(request, signal),
  };
}

/** Returns the alerts after each evaluation, with the rule's traits. The machines stay online. */
async function replay(rule: Rule, source: SeriesSource): Promise<Alerts[]> {
  const { expression, intervalMs: stepMs } = rule;
  const traits = hostTraitsOf(rule) ?? {};
  const range = { startMs: 0, endMs: END_MS, stepMs };
  const holds = await Promise.all(
    (traits.subjectHolds ?? []).map((hold) => query(hold.expression, source, range)),
  );
  const whole = readsAlerts(rule) ? undefined : await query(expression, source, range);
  const templates = new Map(
    Object.values({ ...rule.labels, ...rule.annotations }).map((text) => [text, compileTemplate(text)]),
  );
  const states: Alerts[] = [];
  for (let timeMs = 0; timeMs <= END_MS; timeMs += stepMs) {
    const before: Alerts = states.at(-1) ?? new Map();
    const now = { startMs: timeMs, endMs: timeMs, stepMs };
    const results = whole ?? (await query(expression, withAlerts(source, before, timeMs), now));
    const heldSubjects = holds.map((hold) => hold.get(timeMs) ?? []);
    const hosts = new HostAlerts({ traits, heldSubjects, gaps: [], consumers: new Map(), externalUrl: '' });
    const isHeld = (id: string): boolean => {
      const alert = before.get(id) as Alert;
      return stateOf(alert) === 'firing' && hosts.findHold(alert) !== undefined;
    };
    const expand = (text: string, sample: RuleSample): string => templates.get(text)?.(sample) ?? '';
    const samples = results.get(timeMs) ?? [];
    states.push(
      stepRule(rule, before, { timeMs, samples, expand, isHeld, pausesPending: hosts.pausesPending }),
    );
  }
  return states;
}

/** Returns the last version of each alert that has fired, in the order of firing. */
function listFired(states: readonly Alerts[]): Alert[] {
  const fired = new Map<string, Alert>();
  for (const [id, alert] of states.flatMap((state) => [...state]))
    if (alert.firedAtMs !== undefined) fired.set(`${alert.firedAtMs} ${id}`, alert);
  return [...fired.values()];
}

const nameTarget = ({ labels }: Alert): string => `${labels['job']} ${labels['instance']}`;

/** A machine with both sources has the alerts of its agent, unless only node exporter has the metric. */
function listTargets({ only, targets }: Row, shape: Shape): string[] {
  const source = typeof only === 'object' ? only[shape] : only;
  const all = targets ?? [
    'node exporter',
    'ringwatch agent',
    only === 'exporter' ? 'node both' : 'ringwatch both',
  ];
  return all
    .filter((target) => source === undefined || target.startsWith('ringwatch') === (source === 'agent'))
    .sort();
}

test('every rule has a row', () => {
  expect(RULES.map(({ name }) => name).sort()).toEqual(Object.keys(ROWS).sort());
});

test('only the rules about a lost machine, disk or array are critical', () => {
  const critical = RULES.filter(({ labels }) => labels['severity'] !== 'warning').map(({ name }) => name);
  expect(critical).toEqual(['HostOffline', 'HostDiskNearlyFull', 'HostRaidBroken']);
});

/** Records a shape before the tests of a suite. Returns the function that replays a rule on it. */
function prepareShape(shape: Shape): (rule: Rule) => Promise<Alerts[]> {
  let machines: SeriesSource;
  let targets: SeriesSource;
  beforeAll(async () => {
    machines = await recordMachines(shape);
    targets = recordTargets(shape);
  });
  return (rule) => replay(rule, ROWS[rule.name]?.targets ? targets : machines);
}

/** Each target must have one alert, from the failure until the repair. */
function expectLastingAlerts(row: Row, shape: Shape, states: readonly Alerts[]): void {
  const byTarget = Map.groupBy(listJudged(row, shape, states), nameTarget);
  expect([...byTarget.keys()].sort()).toEqual(listTargets(row, shape));
  const earlyAlertsMax = shape === 'intermittent' || shape === 'slow' ? (row.earlyAlertsMax ?? 0) : 0;
  for (const alerts of byTarget.values()) {
    expect(alerts.length).toBeLessThanOrEqual(1 + earlyAlertsMax);
    expect(alerts[0]?.firedAtMs).toBeGreaterThanOrEqual(FAILURE_MS);
    expect(alerts.at(-1)?.firedAtMs).toBeLessThan(REPAIR_MS);
    expect(alerts.at(-1)?.resolvedAtMs).toBeGreaterThanOrEqual(REPAIR_MS);
  }
}

/** Omits the alerts about other subjects, and those of a source that cannot see this shape. */
function listJudged(row: Row, shape: Shape, states: readonly Alerts[]): Alert[] {
  const expected = listTargets(row, shape);
  return listFired(states).filter(
    (alert) =>
      Object.entries(row.subject ?? {}).every(([name, value]) => alert.labels[name] === value) &&
      (typeof row.only !== 'object' || expected.includes(nameTarget(alert))),
  );
}

describe('a healthy lookalike', () => {
  const run = prepareShape('lookalike');

  test.each(RULES)('raises no $name', async (rule) => {
    expect(listFired(await run(rule))).toEqual([]);
  });
});

describe('a steady failure', () => {
  const run = prepareShape('steady');

  test.each(RULES)('raises one $name per machine until the repair, with its summary', async (rule) => {
    const row = ROWS[rule.name] as Row;
    const states = await run(rule);
    expectLastingAlerts(row, 'steady', states);
    const beforeRepair = states.slice(0, REPAIR_MS / rule.intervalMs);
    for (const { labels, annotations } of listJudged(row, 'steady', beforeRepair))
      expect(annotations['summary']).toBe(row.summary.replace('HOST', labels['instance'] ?? ''));
  });
});

describe('a failure', { tags: ['full'] }, () => {
  describe.each(['intermittent', 'slow', 'total'] as const)('that is %s', (shape) => {
    const run = prepareShape(shape);

    test.each(RULES)('raises one $name per machine until the repair', async (rule) => {
      expect.hasAssertions();
      expectLastingAlerts(ROWS[rule.name] as Row, shape, await run(rule));
    });
  });
});

test("the first samples of a new agent's idle CPU raise no pending alert", async () => {
  const fresh = new MemorySource();
  const target = { job: 'ringwatch', instance: 'new' };
  const seconds = [1, 2, 3].map((second): [number, number] => [1_000 * second, 1_000 + second]);
  fresh.add({ ...target, __name__: 'cpu_seconds_total', cpu: '0', mode: 'idle' }, seconds);
  fresh.add({ ...target, __name__: 'uptime_seconds' }, seconds);
  const { expression } = RULES.find(({ name }) => name === 'HostCpuSaturated')!;
  const { value } = await evaluate(parse(expression), { source: fresh, time: 3_000 });
  expect(value).toMatchObject({ series: [] });
});
