import { expect, test } from 'vitest';
import { readStartWarnings } from './start-warnings.ts';

const HOUR_MS = 3_600_000;
const timeMs = Date.UTC(2028, 0, 15);
const hold = { remainingMs: HOUR_MS };

/** @param responses by URL. Any other request fails. */
function read(responses: Readonly<Record<string, object>>, env = {}): Promise<string[]> {
  const get = async (url: string): Promise<object> => responses[url] ?? Promise.reject(new Error('refused'));
  return readStartWarnings({ broker: 'b', configSync: 'c' }, env, get);
}

test.each([
  [
    { timeMs, guardedMs: timeMs - 25 * HOUR_MS, hold },
    [expect.stringContaining('deletion is held for 1h0m')],
  ],
  [{ timeMs, guardedMs: timeMs - 12 * HOUR_MS, hold }, []],
  [{ timeMs, guardedMs: timeMs, hold: null }, []],
  [{ status: 401 }, []],
])('a start warns of a hold of more than a day: %j', async (clock, warnings) => {
  expect(await read({ 'b/api/v1/cluster/clock': clock })).toEqual(warnings);
});

test.each([
  [{ settings: {}, hostRetentionWarning: 'too short' }, ['too short']],
  [{ settings: {} }, []],
  [{ status: 401 }, [expect.stringContaining('1.44 minutes')]],
])('a start warns unless the broker finds the host retention long enough: %j', async (status, warnings) => {
  const env = { RINGWATCH_HOST_RETENTION_MS: '86400' };
  expect(await read({ 'b/api/v1/status': status }, env)).toEqual(warnings);
});

test("a start prints config-sync's lasting problems, and not its missing connections", async () => {
  const checks = {
    redis: { state: 'degraded', detail: 'has not answered yet' },
    'carry-over': { state: 'degraded', detail: 'run merge' },
  };
  expect(await read({ 'c/readyz': { checks } })).toEqual(['run merge']);
});
