import { MEASURE_BY_ID, MEASURES } from '@ringwatch/host-measures';
import type { QuerySeries } from '@ringwatch/kernel/text';
import { evaluate, MemorySource, parse, type Labels, type SeriesSource } from '@ringwatch/promql';
import { describe, expect, test } from 'vitest';
import { summariseOverview, type OverviewLines } from './overview-lines.ts';
import { overviewRequest, planOverview, RESPONSE_POINTS_MAX, type OverviewScope } from './overview-query.ts';
import { alignSteps, HOUR, type RangeRequest, type Steps } from './steps.ts';

const DAY = 86_400;
const SCOPE: OverviewScope = {
  measure: MEASURE_BY_ID.cpu,
  worst: 'max',
  rangeSeconds: DAY,
  isFixed: false,
  hostCount: 20,
  importedCount: 0,
  isAgentOnly: true,
  intervalSeconds: 1,
  by: ['env'],
};
/** The points of a chart with a step of 10 minutes or less. */
const SPAN = { start: 1_200, end: 3_600 };
const TIMES = Array.from({ length: 3_601 }, (_, second) => second);

/** Adds a core whose busy time until a second is `busyUntil`. */
function addCore(
  source: MemorySource,
  labels: Labels,
  busyUntil: (time: number) => number,
  times = TIMES,
): void {
  const __name__ = labels['job'] === 'node' ? 'node_cpu_seconds_total' : 'cpu_seconds_total';
  const add = (mode: string, valueAt: (time: number) => number): void => {
    source.add(
      { __name__, ...labels, mode },
      times.map((time) => [time * 1_000, 1_000 + valueAt(time)] as const),
    );
  };
  add('user', busyUntil);
  add('idle', (time) => time - busyUntil(time));
}

/** Host `i` of 5 is `10 * i` % busy, and the hosts with an odd `i` are in `prod`. */
function steadyFleet(): MemorySource {
  const source = new MemorySource();
  for (let i = 0; i < 5; i++)
    addCore(source, { instance: `h${i}`, ...(i % 2 === 1 && { env: 'prod' }) }, (time) => (time * i) / 10);
  return source;
}

async function run(source: SeriesSource, { query, start, end, step }: RangeRequest): Promise<QuerySeries[]> {
  const time = { startMs: start * 1_000, endMs: end * 1_000, stepMs: step * 1_000 };
  const { value } = await evaluate(parse(query), { source, time });
  return ('series' in value ? value.series : []).map(({ labels, timestamps, values }) => ({
    metric: labels,
    values: Array.from(values, (each, i) => [(timestamps[i] as number) / 1_000, String(each)] as const),
  }));
}

async function linesOf(
  source: SeriesSource,
  part: Partial<OverviewScope>,
  shift = 0,
): Promise<OverviewLines> {
  const plan = planOverview({ ...SCOPE, ...part });
  const aligned = alignSteps(SPAN, plan.step);
  const steps: Steps = { ...aligned, start: aligned.start - shift, end: aligned.end - shift };
  return summariseOverview(plan, steps, await run(source, overviewRequest(plan, steps)));
}

function valuesOf([line]: readonly QuerySeries[]): number[] {
  return (line?.values ?? []).map(([, text]) => Number(Number(text).toFixed(6)));
}

const levelsOf = (lines: readonly QuerySeries[]): number[] => [...new Set(valuesOf(lines))];

test.each([
  [20, HOUR, [10, 10, 10]],
  [20, DAY, [60, 60, 300]],
  [200, DAY, [60, 300, 300]],
  [1_000, HOUR, [10, 30, 30]],
  [1_000, DAY, [60, 600, 600]],
  [100, 7 * DAY, [60, 600, 1_800]],
  [100, 15 * DAY, [HOUR, HOUR, HOUR]],
  [10_000, 300, [1, 10, 10]],
])('%i hosts over %i s are evaluated, sampled and drawn every %j s', (hostCount, rangeSeconds, expected) => {
  const { evaluationStep, sampleStep, step } = planOverview({ ...SCOPE, hostCount, rangeSeconds });
  expect([evaluationStep, sampleStep, step]).toEqual(expected);
});

describe.each(MEASURES)('the request for $id', (measure) => {
  const ranges = [6 * HOUR, 26_017, DAY, 2 * DAY, 7 * DAY, 30 * DAY];
  const plans = ranges.flatMap((rangeSeconds) =>
    [2, 100, 301, 1_000, 5_000].flatMap((hostCount) =>
      [true, false].map((isAgentOnly) => {
        const plan = planOverview({ ...SCOPE, measure, rangeSeconds, hostCount, isAgentOnly });
        const steps = alignSteps({ start: 1_800_000_017 - rangeSeconds, end: 1_800_000_017 }, plan.step);
        return { ...plan, rangeSeconds, hostCount, request: overviewRequest(plan, steps) };
      }),
    ),
  );

  test('has only whole minutes from six hours on', () => {
    for (const { request } of plans) {
      const windows = Array.from(request.query.matchAll(/\[(\d+)s\]/g), ([, seconds]) => Number(seconds));
      const all = [request.start, request.end, request.step, ...windows];
      expect(all.filter((seconds) => seconds % 60 !== 0)).toEqual([]);
    }
  });

  test('stays within the limits of steps and points', () => {
    for (const { request, rangeSeconds, hostCount, sampleStep } of plans) {
      expect((request.end - request.start) / request.step).toBeLessThan(11_000);
      expect((hostCount * rangeSeconds) / sampleStep).toBeLessThanOrEqual(RESPONSE_POINTS_MAX);
    }
  });
});

describe.each([20, 200, 1_000])('with the plan for %i hosts', (hostCount) => {
  test.each([0, 60])('the lines aggregate the hosts, also %i s earlier', async (shift) => {
    const { median, tail, worst, groups } = await linesOf(steadyFleet(), { hostCount }, shift);
    expect([median, tail, worst].map(levelsOf)).toEqual([[0.2], [0.38], [0.4]]);
    expect(median[0]?.values).toHaveLength(hostCount === 1_000 ? 5 : 9);
    expect(groups.map(({ metric }) => metric)).toEqual([{}, { env: 'prod' }]);
    expect(groups.map((group) => levelsOf([group]))).toEqual([[0.2], [0.2]]);
  });

  test('a busy CPU for two minutes is the worst value of its step, and of no other', async () => {
    const source = steadyFleet();
    addCore(source, { instance: 'peak' }, (time) => Math.min(120, Math.max(0, time - 2_220)));
    const { worst } = await linesOf(source, { hostCount });
    const peaks = worst[0]?.values.filter(([, text]) => Number(text) > 0.41);
    expect(peaks?.map(([time]) => time)).toEqual([2_400]);
    expect(Math.max(...valuesOf(worst))).toBe(1);
  });

  test.each([
    ['max', 9],
    ['min', -9],
  ] as const)("a gauge's %s of one second is the worst value", async (worst, extreme) => {
    const source = new MemorySource();
    for (const instance of ['a', 'b', 'c']) {
      const valueAt = (time: number): number => (instance === 'b' && time === 1_999 ? extreme : 1);
      source.add(
        { __name__: 'load1', instance },
        TIMES.map((time) => [time * 1_000, valueAt(time)] as const),
      );
    }
    const lines = await linesOf(source, { hostCount, worst, measure: MEASURE_BY_ID.load });
    expect(levelsOf(lines.worst)).toEqual([1, extreme]);
    expect(levelsOf(lines.median)).toEqual([1]);
  });

  test('agents and node exporters that report every minute have values, and count once', async () => {
    const source = new MemorySource();
    const minutes = TIMES.filter((time) => time % 60 === 7);
    addCore(source, { instance: 'a', job: 'ringwatch' }, (time) => time / 10, minutes);
    addCore(source, { instance: 'b:9100', job: 'node' }, (time) => time / 5, minutes);
    for (const env of ['one', 'two'])
      addCore(source, { instance: 'c:9100', job: 'node', env }, (time) => time / 2, minutes);
    const { median, worst } = await linesOf(source, { hostCount, isAgentOnly: false });
    expect([median, worst].map(levelsOf)).toEqual([[0.2], [0.5]]);
    expect(median[0]?.values).toHaveLength(hostCount === 1_000 ? 5 : 9);
  });
});

test("a host's value in a step is the mean of its minutes, if the response has them all", async () => {
  const source = new MemorySource();
  addCore(source, { instance: 'a' }, (time) => Math.min(60, Math.max(0, time - 2_160)));
  const { median } = await linesOf(source, { hostCount: 20 });
  expect(Math.max(...valuesOf(median))).toBeCloseTo(0.2, 2);
});

test('a step without a finite value has no point, and a fleet without values has no lines', () => {
  const plan = planOverview({ ...SCOPE, rangeSeconds: HOUR });
  const steps = { start: 10, end: 30, step: 10 };
  const values = [
    [10, 'NaN'],
    [20, '2'],
    [30, '+Inf'],
  ] as const;
  const line = [{ metric: {}, values: [[20, '2']] }];
  const lines = summariseOverview(plan, steps, [{ metric: { instance: 'a' }, values }]);
  expect(lines).toEqual({ median: line, tail: line, worst: line, groups: line });
  expect(summariseOverview(plan, steps, [])).toEqual({ median: [], tail: [], worst: [], groups: [] });
});

test('the request selects each stored series once', async () => {
  const stored = steadyFleet();
  addCore(stored, { instance: 'e:9100', job: 'node' }, (time) => time / 2);
  const selected: string[] = [];
  const source: SeriesSource = {
    async *select(request) {
      for await (const batch of stored.select(request)) {
        selected.push(...batch.map(({ labels }) => JSON.stringify(labels)));
        yield batch;
      }
    },
  };
  await linesOf(source, { hostCount: 200, isAgentOnly: false });
  expect(selected).toHaveLength(12);
  expect(new Set(selected).size).toBe(12);
});
