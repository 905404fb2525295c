import { HOUR_MS, type Rollup } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import { reduceRollups } from '../../consumers/promql/reduce-rollups.ts';
import type { Past } from '../../model/past.ts';
import type { KeyedSeries } from '../../model/rolled-series.ts';
import type { QueryContext } from '../query-context.ts';
import { placeRollups } from './place-rollups.ts';
import { splitSeries } from './split-labels.ts';

const HOUR = { startMs: 10 * HOUR_MS, endMs: 11 * HOUR_MS - 1 };
const CHANGE_MS = HOUR.startMs + 27 * 60_000 + 665;
const COUNT = 136;

/** An expired hour, of which the log or the store still has one sample. */
function createSeries(key: string, sampleMs: number): KeyedSeries {
  const marginMs = Math.ceil(HOUR_MS / COUNT / 2);
  const values = { first: 1, last: 1, min: 1, max: 1, sum: COUNT, falls: 0, loss: 0, dips: 0 };
  const times = { firstMs: HOUR.startMs + marginMs, lastMs: HOUR.endMs - marginMs, staleMs: NaN };
  const rollup: Rollup = { ...values, ...times, count: COUNT, isWholeHour: true };
  return {
    key,
    labels: { __name__: key },
    timestamps: Float64Array.of(sampleMs),
    values: Float64Array.of(1),
    rolled: { rollups: [rollup], expired: [{ start: 0, end: 12 * 3_600 }] },
  };
}

async function countSamples(series: readonly KeyedSeries[]): Promise<number> {
  const reduced = await reduceRollups(
    { checkpoint: async () => undefined } as unknown as QueryContext,
    series,
    {
      function: 'count_over_time',
      ends: { startMs: HOUR.endMs + 1, stepMs: 0, count: 1 },
      rangeMs: 2 * HOUR_MS,
      notes: { addAnnotation: () => undefined },
    },
  );
  return reduced.reduce((sum, { values }) => sum + (values[0] as number), 0);
}

test.each([HOUR.startMs, CHANGE_MS - 1, CHANGE_MS, CHANGE_MS + 60_000, HOUR.endMs])(
  'a sample at %i counts once beside a rollup that a change of labels divides',
  async (sampleMs) => {
    const whole = { startMs: 0, endMs: 12 * HOUR_MS };
    const spans = [
      { ...whole, endMs: CHANGE_MS - 1, labels: {}, target: { zone: 'a' } },
      { ...whole, startMs: CHANGE_MS, labels: {}, target: { zone: 'b' } },
    ];
    const parts = splitSeries(createSeries('load1', sampleMs), spans, whole, false);
    expect(parts).toHaveLength(2);
    expect(await countSamples(parts)).toBe(COUNT);
  },
);

test('a sample counts once beside a rollup whose program is placed elsewhere in the hour', async () => {
  const runs = [{ firstMs: HOUR.startMs, lastMs: HOUR.endMs, intervalMs: 1_000 }];
  const series = createSeries('program_resident_bytes', CHANGE_MS);
  const placed = placeRollups(series, { runs } as unknown as Past);
  expect(placed.rolled?.rollups[0]?.isWholeHour).toBeUndefined();
  expect(await countSamples([placed])).toBe(COUNT);
});
