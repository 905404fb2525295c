import { expect, test } from 'vitest';
import { previewRule } from './preview.ts';
import { ruleOf, type RuleDocument } from './rule-document.ts';

const MINUTE = 60_000;

/** `minutes` has, for each host, the periods in which its condition holds. */
function preview(fields: Partial<RuleDocument>, minutes: Record<string, [number, number][]>) {
  const document = { expression: 'x', severity: 'info', intervalMs: MINUTE, ...fields } as const;
  const rule = ruleOf('X', document, { builtIn: [] });
  return previewRule(rule, { startMs: 0, endMs: 1_440 * MINUTE }, async ({ startMs, endMs }, stepMs) => {
    const times = Array.from({ length: (endMs - startMs) / stepMs + 1 }, (_, i) => startMs + i * stepMs);
    return Object.entries(minutes).map(([instance, periods]) => ({
      labels: { instance },
      points: times
        .filter((ms) => periods.some(([from, to]) => ms >= from * MINUTE && ms < to * MINUTE))
        .map((ms) => [ms, 7] as const),
    }));
  });
}

test('firings follow for and keep_firing_for across the pages of a day', async () => {
  const fields = { forMs: 5 * MINUTE, keepFiringForMs: 3 * MINUTE, labels: { at: '{{ $labels.instance }}' } };
  const { firings } = await preview(fields, {
    a: [
      [10, 14],
      [232, 250],
      [252, 260],
      [1_400, 2_000],
    ],
    b: [[-60, 1]],
  });
  expect(firings.map((one) => [one.labels['at'], one.firedAtMs, one.resolvedAtMs])).toEqual([
    ['b', 0, 4 * MINUTE],
    ['a', 237 * MINUTE, 263 * MINUTE],
    ['a', 1_405 * MINUTE, undefined],
  ]);
});

test('evaluations above the limit are reported and resolve nothing', async () => {
  const { firings, failures } = await preview({ limit: 1 }, { a: [[0, 30]], b: [[10, 20]] });
  expect(firings).toMatchObject([{ firedAtMs: 0, resolvedAtMs: 30 * MINUTE }]);
  expect(failures).toMatchObject({ count: 10, firstAtMs: 10 * MINUTE });
});

test('a short interval is multiplied to bound the steps', async () => {
  expect((await preview({ intervalMs: 1_000 }, {})).stepMs).toBe(8_000);
});
