import {
  MetricSelection,
  packValues,
  schemaOf,
  STATS,
  type Report,
  type SummarisedHosts,
} from '@ringwatch/metrics';
import type { HostRecord } from '@ringwatch/partition';
import { expect, test } from 'vitest';
import { FleetQuery, type FleetRange } from './fleet-query.ts';
import type { FlushMark } from '../ports.ts';
import type { StorageTarget } from './storage-target.ts';

const WINDOW = 600;
const select = new MetricSelection(['load1']);
const host = (hostId: string, sinceIndex = 1): HostRecord => ({ hostId, sinceIndex }) as HostRecord;
const range: FleetRange = {
  stepSeconds: WINDOW,
  windowSeconds: WINDOW,
  aggregation: 'avg',
  isCounter: false,
  start: 0,
  end: 3 * WINDOW,
  select,
  hosts: [host('a'), host('b')],
  budget: { reports: 100 },
};

/** Builds a summary in which each host has ten reports with the value `load`. */
function summarised(hostIds: readonly string[], load: number, index = 5): SummarisedHosts {
  const stats = new Float64Array(hostIds.length * STATS);
  for (const row of hostIds.keys()) stats.set([10, load, load, 10 * load, load], row * STATS);
  return { hostIds, index, keys: ['load1'], stats: [stats] };
}

function targetWith(windows: readonly (readonly SummarisedHosts[] | undefined)[]): StorageTarget {
  const summaries = { windowSeconds: WINDOW, read: async () => windows };
  return { summaries, retentionMs: () => 86_400_000 } as unknown as StorageTarget;
}

interface Scene {
  /** Returns false if a host's history is split across targets. */
  readonly isWhole?: (hostId: string) => boolean;
  /** The numbers of the windows that have unflushed reports. */
  readonly unwritten?: readonly number[];
}

/** Windows without a summary are read from reports, one in each minute. */
function queryOf(
  windows: readonly (readonly SummarisedHosts[] | undefined)[],
  { isWhole = () => true, unwritten = [] }: Scene = {},
): { readonly fleet: FleetQuery; readonly asked: string[] } {
  const asked: string[] = [];
  const place = { target: targetWith(windows), mark: () => ({ flushed: 5 }) as FlushMark };
  const fleet = new FleetQuery({
    placeOf: (hostId) => (isWhole(hostId) ? place : undefined),
    logged: { neededFor: (from) => (unwritten.includes(from / WINDOW) ? 6 : 5) },
    nowMs: () => 3 * WINDOW * 1_000,
    defer: (run) => run(),
    query: {
      range: async (hostId, start, end) => {
        asked.push(`${hostId} ${start / WINDOW} ${end / WINDOW}`);
        const times = Array.from({ length: (end - start) / 60 }, (_, i) => start + i * 60);
        const reports = times.map((timestamp): Report => {
          const common = { hostId, intervalMs: 1_000, labels: undefined, late: false };
          return { ...common, timestamp, schema: schemaOf(['load1']), values: packValues([7]) };
        });
        return { reports, nextStart: undefined, missing: [{ what: 'recent', why: 'slow' }], stalenessMs: 0 };
      },
    },
  });
  return { fleet, asked };
}

async function valuesOf(
  fleet: FleetQuery,
  asked = { ...range, budget: { reports: 100 } },
): Promise<(readonly [number, number, number])[]> {
  const { totals } = await fleet.totals(asked);
  return Array.from(totals, ([step, { series, sum }]) => [step / WINDOW, series, sum] as const);
}

test('summaries are used where they exist, and reports otherwise', async () => {
  const { fleet, asked } = queryOf([[summarised(['a', 'b'], 1)], undefined, undefined]);
  expect(await valuesOf(fleet)).toEqual([
    [0, 2, 2],
    [1, 2, 14],
    [2, 2, 14],
  ]);
  expect(asked).toEqual(['a 1 3', 'b 1 3']);
  const { missing } = await fleet.totals({ ...range, budget: { reports: 100 } });
  expect(missing).toEqual([{ what: 'recent', why: 'slow' }]);
});

test('unselected hosts and data from before a deletion do not count', async () => {
  const { fleet } = queryOf([[summarised(['a', 'b', 'other'], 1)], [summarised(['a', 'b'], 2, 8)], []]);
  const hosts = [host('a'), host('b', 7)];
  expect(await valuesOf(fleet, { ...range, hosts })).toEqual([
    [0, 1, 1],
    [1, 2, 4],
  ]);
});

test('a host whose history is split is read from reports', async () => {
  const windows = [[summarised(['a', 'b'], 1)], [], []];
  const { fleet, asked } = queryOf(windows, { isWhole: (hostId) => hostId === 'a' });
  expect((await valuesOf(fleet))[0]).toEqual([0, 2, 8]);
  expect(asked).toEqual(['b 0 3']);
});

test('a window with reports that are not written yet is read from reports', async () => {
  const { fleet, asked } = queryOf([[summarised(['a', 'b'], 1)], [], []], { unwritten: [0] });
  expect((await valuesOf(fleet))[0]).toEqual([0, 2, 14]);
  expect(asked).toEqual(['a 0 1', 'b 0 1']);
});

test('a range is clamped to the times at which reports can exist', async () => {
  const { fleet, asked } = queryOf([]);
  await fleet.totals({ ...range, start: -1e9 * WINDOW, end: 1e9 * WINDOW, budget: { reports: 1e6 } });
  const spans = asked.filter((one) => one.startsWith('a')).map((one) => one.split(' ').map(Number));
  expect([spans[0]?.[1], spans.at(-1)?.[2]]).toEqual([3 - 144, 3 + 6]);
});

test('a range beyond the report budget is returned as a gap', async () => {
  const { fleet } = queryOf([undefined, undefined, undefined]);
  const { missing } = await fleet.totals({ ...range, budget: { reports: 0 } });
  expect(missing).toMatchObject([{ what: 'history', to: 3 * WINDOW }]);
  expect(missing[0]?.why).toMatch(/no summaries/);
});
