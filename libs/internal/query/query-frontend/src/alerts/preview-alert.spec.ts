import { expect, test } from 'vitest';
import { previewAlert, type QueryRange } from './preview-alert.ts';

const DRAFT = { expression: 'load1 > 4', forMs: 30_000, start: 600, end: 900 };

/** Each host meets the condition from 660 to 705 s. */
function overloaded(hosts: number): QueryRange {
  const values = [660, 675, 690, 705].map((seconds) => [seconds, '5'] as const);
  const result = Array.from({ length: hosts }, (_, i) => ({ metric: { instance: `web-${i}` }, values }));
  return async (form) => ({
    data: { resultType: 'matrix', result: result.slice(0, Number(form.get('limit'))) },
    warnings: ['a gap'],
  });
}

test('a preview reports when an alert fires and resolves, and the warnings of its queries', async () => {
  const times = { activeAtMs: 660_000, firedAtMs: 690_000, resolvedAtMs: 720_000 };
  expect(await previewAlert(DRAFT, overloaded(1))).toEqual({
    stepMs: 15_000,
    total: 1,
    firings: [{ labels: { instance: 'web-0' }, value: '5', ...times }],
    warnings: ['a gap'],
  });
});

test('a preview fails above the series limit, instead of counting too few firings', async () => {
  expect(await previewAlert(DRAFT, overloaded(100))).toMatchObject({ total: 100 });
  await expect(previewAlert(DRAFT, overloaded(500))).rejects.toMatchObject({ reason: 'preview_limit' });
});

test('a range vector is not a valid condition', async () => {
  const draft = { ...DRAFT, expression: 'load1[5m]' };
  await expect(previewAlert(draft, overloaded(1))).rejects.toMatchObject({ code: 'invalid_argument' });
});

test('a histogram fires with its count as the value', async () => {
  const histograms = [660, 675, 690].map((seconds) => [seconds, { count: '4', sum: '9' }] as const);
  const data = { resultType: 'matrix', result: [{ metric: {}, histograms }] } as const;
  expect(await previewAlert(DRAFT, async () => ({ data }))).toMatchObject({ firings: [{ value: '4' }] });
});
