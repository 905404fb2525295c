import { expect, test } from 'vitest';
import {
  CHANNEL_SCHEMAS_MAX,
  compileFilter,
  LiveChannel,
  type LiveReport,
  type SubscribeFrame,
} from './index.ts';

function report(hostId: string, timestamp: number, keys: readonly string[] = ['load1']): LiveReport {
  const values = keys.map(() => timestamp);
  return { hostId, timestamp, intervalMs: 1_000, labels: {}, schema: { hash: keys.join(), keys }, values };
}

const channelOf = (fields: Partial<SubscribeFrame>): LiveChannel => new LiveChannel(compileFilter(fields));
const webOnly = { hosts: { globs: ['web-*'] } };
const sentBy = (channel: LiveChannel, ...reports: LiveReport[]): string[] =>
  (channel.update(reports, 0)?.reports ?? []).map(({ host, timestamp }) => `${host}@${timestamp}`);

test('globs are matched incrementally, one host or one key per step', () => {
  const channel = channelOf({ ...webOnly, metrics: { globs: ['load*'] } });
  const latest = [report('web-1', 1, ['load1', 'load5']), report('web-2', 1, ['load1', 'load5'])];
  expect(channel.prepare(latest)).toBe(false);
  expect(channel.snapshot(latest).reports).toEqual([]);
  expect(Array.from(channel.match())).toHaveLength(2 + 2); // Two hosts and two keys.
  expect(channel.prepare(latest)).toBe(true);
  expect(channel.snapshot(latest).reports).toHaveLength(2);
});

test('a filter without globs matches immediately', () => {
  const channel = channelOf({ hosts: { ids: ['a'] }, metrics: { names: ['load1'] } });
  expect(channel.prepare([report('a', 1), report('b', 1)])).toBe(true);
  expect(sentBy(channel, report('a', 2), report('b', 2))).toEqual(['a@2']);
});

test('a new host is sent once it is matched, with only its newest report', () => {
  const channel = channelOf(webOnly);
  expect(sentBy(channel, report('web-1', 1), report('db-1', 1))).toEqual([]);
  expect(sentBy(channel, report('web-1', 2))).toEqual([]);
  Array.from(channel.match());
  expect(channel.settled).toBe(true);
  expect(sentBy(channel, report('web-1', 3))).toEqual(['web-1@2', 'web-1@3']);
});

test('a report that arrives while its host is being matched is held until it is matched', () => {
  const channel = channelOf({ ...webOnly, metrics: { globs: ['load*'] } });
  channel.prepare([report('web-1', 1)]);
  const steps = channel.match();
  steps.next();
  expect(sentBy(channel, report('web-1', 2, ['load1', 'load5']))).toEqual([]);
  while (steps.next().done !== true);
  expect(channel.settled).toBe(true);
  expect(sentBy(channel)).toEqual(['web-1@2']);
});

test('reports in a snapshot are not sent again as updates', () => {
  const channel = channelOf(webOnly);
  channel.prepare([report('web-1', 1)]);
  Array.from(channel.match());
  expect(sentBy(channel)).toEqual([]);
});

test(`more than ${CHANNEL_SCHEMAS_MAX} schemas start a new generation with new schema ids`, () => {
  const channel = channelOf({ hosts: { ids: ['a'] } });
  const numberOf = (each: LiveReport): number | undefined => channel.update([each], 0)?.reports[0]?.schema;
  const first = numberOf(report('a', 0, ['first']));
  channel.update(
    Array.from({ length: CHANNEL_SCHEMAS_MAX }, (_, i) => report('a', i, [`m${i}`])),
    0,
  );
  expect(channel.generation).toBe(0);
  expect(numberOf(report('a', 1, ['last']))).toBe(first);
  expect(channel.generation).toBe(1);
});
