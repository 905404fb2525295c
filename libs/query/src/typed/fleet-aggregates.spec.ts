import type { AggregateHostsRequest } from '@ringwatch/contracts';
import type { StepTotal } from '@ringwatch/metrics';
import type { FleetRange, Replica } from '@ringwatch/replica';
import { expect, test } from 'vitest';
import { aggregateHosts } from './fleet-aggregates.ts';

const WINDOW = 600;
const START = 1_000 * 3_600;
const ASKED: AggregateHostsRequest = {
  metric: 'load1',
  range: { start: START + 10, end: START + 3_600 },
  stepSeconds: 3_600,
  function: '',
  together: '',
  labels: {},
};

/** Answers with one total, and notes what it was asked. */
function replicaOf(total: StepTotal, asked: FleetRange[] = []): Pick<Replica, 'fleet' | 'state'> {
  const labels = new Map([
    ['a', { rack: 'r1' }],
    ['b', { rack: 'r2' }],
  ]);
  const hosts = new Map(Array.from(labels, ([hostId, own]) => [hostId, { hostId, labels: own }]));
  const totals = async (range: FleetRange): Promise<unknown> => {
    asked.push(range);
    return { totals: new Map([[range.start, total]]), missing: [{ what: 'history', why: 'slow' }] };
  };
  return { fleet: { windowSeconds: WINDOW, totals }, state: { hosts } } as unknown as Replica;
}

test('partitions are put together, over the whole steps that a range touches', async () => {
  const asked: FleetRange[] = [];
  const replicas = [
    replicaOf({ series: 1, sum: 2, least: 2, greatest: 2 }, asked),
    replicaOf({ series: 3, sum: 10, least: 1, greatest: 6 }),
  ];
  expect(await aggregateHosts(replicas, ASKED)).toEqual({
    steps: [{ timestamp: START, value: 3, series: 4 }],
    missing: [{ what: 'history', why: 'slow' }],
  });
  expect(asked[0]).toMatchObject({ start: START, end: START + 3_600, aggregation: 'avg', isCounter: false });
  const { steps } = await aggregateHosts(replicas, { ...ASKED, together: 'max', stepSeconds: 0 });
  expect(steps[0]?.value).toBe(6);
});

test.each<[string, Partial<AggregateHostsRequest>]>([
  ['metric_missing', { metric: '' }],
  ['time_missing', { range: undefined }],
  ['range_empty', { range: { start: START, end: START } }],
  ['time_invalid', { range: { start: Number.NaN, end: START } }],
  ['step_invalid', { stepSeconds: 60 }],
  ['step_invalid', { stepSeconds: Number.NaN }],
  ['step_invalid', { stepSeconds: -600 }],
  ['too_many_steps', { stepSeconds: 600, range: { start: 0, end: START * 20 } }],
  ['range_too_long', { stepSeconds: 864_000, range: { start: 0, end: 600 * 300_001 } }],
  ['aggregation_unknown', { function: 'increase' }],
  ['aggregation_unknown', { together: 'median' }],
])('%s for %j', async (reason, part) => {
  await expect(aggregateHosts([replicaOf({} as StepTotal)], { ...ASKED, ...part })).rejects.toMatchObject({
    code: 'invalid_argument',
    reason,
  });
});
