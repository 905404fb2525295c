import { afterEach, expect, test, vi } from 'vitest';

const NOW = 1_800_000_000;
const STEPS = { start: NOW - 60, end: NOW + 120, step: 60 };
const { signal } = new AbortController();

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

/** Loads the modules again, with a gateway whose time is {@link NOW} and that has a value at every step. */
async function openPage(aheadSeconds: number) {
  vi.resetModules();
  vi.useFakeTimers({ now: (NOW + aheadSeconds) * 1_000, toFake: ['Date', 'performance'] });
  const requests: URLSearchParams[] = [];
  vi.stubGlobal('fetch', async (url: string) => {
    const query = new URLSearchParams(url.split('?')[1]);
    requests.push(query);
    const values = [0, 60, 120, 180].map((seconds) => [Number(query.get('start')) + seconds, '1']);
    const data = { resultType: 'matrix', result: [{ metric: {}, values }] };
    return Response.json({ data }, { headers: { date: new Date(NOW * 1_000).toUTCString() } });
  });
  return {
    requests,
    ...(await import('./server-clock.ts')),
    ...(await import('../chart/prometheus-api.ts')),
    ...(await import('../chart/compared-query.ts')),
  };
}

test.each([0, 3_600, -3_600])(
  "queries end at the present if the viewer's clock is %i s ahead",
  async (ahead) => {
    const page = await openPage(ahead);
    const current = await page.queryRange('up', STEPS, 1, signal);
    const compared = await page.queryEarlier(STEPS, 86_400, (steps) =>
      page.queryRange('up', steps, 1, signal),
    );
    for (const { series } of [current, compared])
      expect(series[0]?.values.map(([time]) => time)).toEqual([NOW - 60, NOW]);
    await page.queryInstant('up', STEPS.end, 1, signal);
    expect(page.requests.at(-1)?.has('time')).toBe(false);
    expect(page.untilPresent(STEPS).end).toBe(NOW);
    expect(page.clockCorrections.value).toBe(ahead === 0 ? 0 : 1);
  },
);

test('a slow response, or one without a date, leaves a correct clock alone', async () => {
  const page = await openPage(0);
  page.observeServerDate(new Date((NOW - 20) * 1_000).toUTCString(), 30_000);
  page.observeServerDate(null, 0);
  expect(page.presentSeconds()).toBe(NOW);
});

test('gateways that disagree cause one reload', async () => {
  const page = await openPage(0);
  for (const ahead of [60, 0, 60, 0])
    page.observeServerDate(new Date((NOW + ahead) * 1_000).toUTCString(), 0);
  expect(page.clockCorrections.value).toBe(1);
});
