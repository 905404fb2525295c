import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { importWithBug } from '../../../../../../tools/services/planted-bug.mjs';
import { refreshRange, type LoadedRange, type RangeRequest } from './range-refresh.ts';

const STEP = 15;

/** Series appear and end, and the samples of the last 45 s have not arrived. */
function respond({ expr, start, end }: RangeRequest, now: number, isPartial = false) {
  const times = Array.from({ length: (end - start) / STEP + 1 }, (_, i) => start + i * STEP);
  const series = [1, 2, 3].map((id) => ({
    metric: { id: String(id) },
    values: times
      .filter((time) => !isPartial && time <= now - 45 && Math.floor(time / (400 * id)) % 2 === 0)
      .map((time) => [time, String(expr.includes('@') ? end : time)] as const),
  }));
  const histograms = series[0]!.values.map(([time, count]) => [time, { count, sum: '1' }] as const);
  const native = histograms.length > 0 ? [{ metric: { id: 'native' }, values: [], histograms }] : [];
  return {
    series: [...series.filter(({ values }) => values.length > 0), ...native],
    truncated: false,
    warnings: [],
    isPartial,
  };
}

function checkModel(refresh: typeof refreshRange) {
  const events = fc.array(fc.record({ steps: fc.integer({ min: -2, max: 30 }), isPartial: fc.boolean() }));
  return fc.assert(
    fc.property(fc.constantFrom('x', 'x @ end()'), events, async (expr, refreshes) => {
      let end = 9_000;
      let loaded: LoadedRange | undefined;
      for (const { steps, isPartial } of refreshes) {
        end += steps * STEP;
        const request = { expr, start: end - 300, end, step: STEP };
        loaded = await refresh(request, loaded, async (asked) => respond(asked, request.end, isPartial));
        if (!isPartial)
          expect(new Set(loaded.series), 'wrong series').toEqual(new Set(respond(request, end).series));
      }
    }),
  );
}

test('a refreshed result equals the result for the whole range', async () => {
  await expect(checkModel(refreshRange)).resolves.toBeUndefined();
});

test.each([
  [' - unsettled', ''],
  ['time < start', 'time <= start'],
  ['|| isPartial', ''],
  ['/@|', '/'],
])('the model finds a bug in %s', async (from, to) => {
  const buggy = await importWithBug<typeof import('./range-refresh.ts')>(new URL('..', import.meta.url), [
    'data/range-refresh.ts',
    from,
    to,
  ]);
  await expect(checkModel(buggy.refreshRange)).rejects.toHaveProperty(
    'cause.message',
    expect.stringContaining('wrong series'),
  );
});

test('a refresh requests the new steps and the last minute, and everything after 15 minutes', async () => {
  const lengths: number[] = [];
  let loaded: LoadedRange | undefined;
  for (const end of [9_000, 9_015, 9_900]) {
    loaded = await refreshRange(
      { expr: 'x', start: end - 3_600, end, step: STEP },
      loaded,
      async (request) => {
        lengths.push(request.end - request.start);
        return respond(request, end);
      },
    );
  }
  expect(lengths).toEqual([3_600, 75, 3_600]);
});
