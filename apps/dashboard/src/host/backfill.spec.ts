import { afterEach, expect, test, vi } from 'vitest';
import { pagesUntil } from './backfill.ts';

afterEach(() => vi.unstubAllGlobals());

test.each([
  [0, '1007', '2017.001'],
  [5, '1007', '2017.001'],
  [120, '960', '2040'],
])('a history with a step of %i s is requested from %s to %s', async (stepSeconds, start, end) => {
  let requested = new URLSearchParams();
  vi.stubGlobal('fetch', (path: string) => {
    requested = new URL(path, 'http://gateway').searchParams;
    return Promise.resolve(Response.json({}));
  });
  await pagesUntil('a', 2_017, { stepSeconds })(1_007, new AbortController().signal);
  expect(Object.fromEntries(requested)).toMatchObject({ start, end });
});
