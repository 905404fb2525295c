import { MetricSelection, schemaOf, type SummarisedHour } from '@ringwatch/metrics';
import { expect, test } from 'vitest';
import { HourQuery, type HourSpan } from './hour-query.ts';
import type { FlushMark } from '../ports.ts';
import type { HistoryTarget } from '../target.ts';

const HOUR = 3_600;
const START = 1_000 * HOUR;
const ALL = new MetricSelection([]);

interface Scene {
  /** The hours that may lack reports, have no rollup, or are not fully flushed, counted from the start. */
  readonly lacking?: readonly number[];
  readonly silent?: readonly number[];
  readonly unwritten?: readonly number[];
  readonly retentionHours?: number;
  /** The log index of the host's deletion. The target is flushed up to 5. */
  readonly deletedAt?: number;
  /** The hours before this one were restored without their reports. */
  readonly firstReported?: number;
  /** Receives each read of reports. */
  readonly reads?: unknown[];
}

function spansOf(start: number, end: number, scene: Scene = {}): Promise<HourSpan[]> {
  const { lacking = [], silent = [], unwritten = [], retentionHours = 99, deletedAt = 0 } = scene;
  const numberOf = (at: number): number => (at - START) / HOUR;
  const hour = (at: number): SummarisedHour => {
    return { start: at, schema: schemaOf([]), reports: 1, stats: new Float64Array() };
  };
  const summaries = {
    missingHours: async (hours: readonly number[]) => hours.filter((one) => lacking.includes(numberOf(one))),
    hours: async (_hostId: string, from: number, to: number) =>
      Array.from({ length: (to - from) / HOUR }, (_, i) => hour(from + i * HOUR)).filter(
        (one) => !silent.includes(numberOf(one.start)),
      ),
  };
  const range = async (_hostId: string, from: number, to: number, _limit: number, select: unknown) => {
    scene.reads?.push([numberOf(from), numberOf(to), select]);
    const timestamp = Math.max(from, START + (scene.firstReported ?? 0) * HOUR);
    return { reports: timestamp < to ? [{ timestamp }] : [], unreadable: [] };
  };
  const target = {
    summaries,
    range,
    retentionMs: () => retentionHours * HOUR * 1_000,
  } as unknown as HistoryTarget;
  const query = new HourQuery({
    placeOf: () => ({ target, mark: () => ({ flushed: 5 }) as FlushMark }),
    logged: { neededFor: (from) => (unwritten.includes(numberOf(from)) ? 6 : 5) },
    forgotten: new Map([['a', deletedAt]]),
    nowMs: () => (START + 10 * HOUR) * 1_000,
  });
  return query.spans('a', START + start, START + end, ALL);
}

function told(spans: readonly HourSpan[]): unknown[] {
  return spans.map(({ start, end, hours }) => [start - START, end - START, hours?.length]);
}

test('whole hours come from rollups, and the partial hours around them from reports', async () => {
  expect(told(await spansOf(60, 3 * HOUR + 5))).toEqual([
    [60, HOUR, undefined],
    [HOUR, 3 * HOUR, 2],
    [3 * HOUR, 3 * HOUR + 5, undefined],
  ]);
  expect(told(await spansOf(0, 2 * HOUR))).toEqual([[0, 2 * HOUR, 2]]);
  expect(told(await spansOf(60, HOUR + 60))).toEqual([[60, HOUR + 60, undefined]]);
});

test.each<[string, Scene]>([
  ['may lack reports', { lacking: [1, 3] }],
  ['has no row, for that may be lost', { silent: [1, 3] }],
  ['has reports that are not written yet', { unwritten: [1, 3] }],
])('an hour is read from reports when it %s', async (_, scene) => {
  expect(told(await spansOf(0, 4 * HOUR, scene))).toEqual([
    [0, HOUR, 1],
    [HOUR, 2 * HOUR, undefined],
    [2 * HOUR, 3 * HOUR, 1],
    [3 * HOUR, 4 * HOUR, undefined],
  ]);
});

test('an unmarked hour costs a read of its selected metrics, and all restored hours cost two', async () => {
  const reads: unknown[] = [];
  const spans = await spansOf(0, 6 * HOUR, { lacking: [0, 1, 2, 3, 4, 5], firstReported: 3, reads });
  expect(told(spans)).toEqual([
    [0, 3 * HOUR, 3],
    [3 * HOUR, 6 * HOUR, undefined],
  ]);
  expect(reads).toEqual([
    [0, 1, ALL],
    [1, 6, ALL],
    [4, 5, ALL],
    [5, 6, ALL],
  ]);
});

test('hours outlive the reports and their summaries', async () => {
  const scene = { lacking: [1, 2, 3], retentionHours: 5 };
  expect(told(await spansOf(0, 9 * HOUR, scene))).toEqual([[0, 9 * HOUR, 9]]);
});

test('rollups from before a deletion are ignored while the target still has them', async () => {
  expect(told(await spansOf(0, HOUR, { deletedAt: 5 }))).toEqual([[0, HOUR, 1]]);
  expect(told(await spansOf(0, HOUR, { deletedAt: 6 }))).toEqual([[0, HOUR, undefined]]);
});

test('an expired hour is read from its rollup while the log is not flushed', async () => {
  const scene = { unwritten: [0, 1, 2, 3, 4, 5], retentionHours: 5 };
  expect(told(await spansOf(0, 6 * HOUR, scene))).toEqual([
    [0, 5 * HOUR, 5],
    [5 * HOUR, 6 * HOUR, undefined],
  ]);
});
