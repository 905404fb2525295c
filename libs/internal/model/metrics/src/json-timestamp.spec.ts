import { expect, test } from 'vitest';
import { JsonReportDecoder } from './json-codec.ts';
import { DEFAULT_LIMITS } from './limits.ts';
import type { Report } from './report.ts';
import { SchemaTable } from './schema.ts';
import { validateReport } from './validate.ts';

const NOW = 1_700_000_000;
const decoder = new JsonReportDecoder(new SchemaTable(), () => DEFAULT_LIMITS);
const decode = (timestamp: unknown, now?: number): Report =>
  decoder.decode({ hostId: 'a', timestamp, metrics: { load1: 1 } }, now);

test('a timestamp may be ISO 8601', () => {
  expect(decode('2023-11-14T23:13:20.5+01:00').timestamp).toBe(NOW + 0.5);
});

test('an absent timestamp means now, if the caller supplies the time', () => {
  expect(decode(undefined, NOW).timestamp).toBe(NOW);
  expect(() => decode(undefined)).toThrow('timestamp must be');
});

test.each([null, '2023-02-30', '11/14/2023', `${NOW}`])('the timestamp %j is refused', (timestamp) => {
  expect(() => decode(timestamp, NOW)).toThrow('Unix seconds or an ISO 8601 time');
});

test('milliseconds are named as the cause', () => {
  expect(validateReport(decode(NOW * 1_000), DEFAULT_LIMITS, NOW * 1_000)).toMatchObject({
    reason: 'timestamp_in_future',
    detail: expect.stringContaining('milliseconds'),
  });
});
