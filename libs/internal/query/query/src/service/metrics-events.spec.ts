import type { StreamMetricsEvent, StreamMetricsRequest } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { reportsOfResponse, toPlain, type Report } from '@ringwatch/metrics';
import { beforeEach, expect, test, vi } from 'vitest';
import { TypedBench } from '../consumers/typed/typed-bench.suite.ts';
import { reportOf } from '../query-bench.suite.ts';
import { EVENT_BYTES, metricsEvents } from './metrics-events.ts';

const { signal } = new AbortController();
/** In the byte order of their ids. */
const HOSTS = ['a', 'a1', 'ab', 'b', '\uFF21', '\u{1F600}'];
const COUNT = 150;

let bench: TypedBench;
let origin: number;
let sent: Report[];

// The first reports of each host are in the store, and the others in the log.
beforeEach(async () => {
  bench = new TypedBench(false);
  origin = bench.hourAgo(1);
  sent = HOSTS.flatMap((hostId, h) =>
    Array.from({ length: COUNT }, (_, i) =>
      reportOf(hostId, origin + i * 1.5, { load: h * 1_000 + i, [`only${h}`]: 1 }, { odd: String(h % 2) }),
    ),
  );
  await bench.store(sent.filter((_, i) => i % COUNT < 100));
  await bench.submit(...sent.filter((_, i) => i % COUNT >= 100));
});

function wholeHour(): StreamMetricsRequest {
  return { hostIds: [], labels: {}, metrics: [], range: { start: origin, end: origin + 3_600 } };
}

async function stream(request: Partial<StreamMetricsRequest>, monitor = bench.monitor) {
  const events: StreamMetricsEvent[] = [];
  for await (const event of metricsEvents(monitor, { ...wholeHour(), ...request }, signal))
    events.push(event);
  const reports = events.flatMap((event) => reportsOfResponse(event).map(toPlain));
  const hosts = [...new Set(reports.map(({ hostId }) => hostId))];
  return { events, reports, hosts, last: events.at(-1) };
}

test.each([false, true])('a stream has every report once, in order (from time 0: %s)', async (isAll) => {
  const start = isAll ? 0 : origin;
  const { reports, events, last } = await stream({ range: { start, end: origin + 3_600 } });
  expect(reports).toEqual(sent.map(toPlain));
  expect(events.filter(({ end }) => end)).toEqual([last]);
  expect(last?.completeness).toMatchObject({ partial: false, missing: [] });
});

test('hosts are selected by id, label and scope', async () => {
  const odd = { odd: '1' };
  const onlyHosts = { patterns: ['a*'] };
  expect((await stream({ hostIds: ['b', 'a', 'b'] })).hosts).toEqual(['a', 'b']);
  expect((await stream({ labels: odd })).hosts).toEqual(['a1', 'b', '\u{1F600}']);
  expect((await stream({ labels: odd, hostIds: ['a', 'b'] })).hosts).toEqual(['b']);
  expect((await stream({ onlyHosts })).hosts).toEqual(['a', 'a1', 'ab']);
  expect((await stream({ onlyHosts, hostIds: ['a', 'b'] })).hosts).toEqual(['a']);
});

test.each<Partial<StreamMetricsRequest>>([
  {},
  { hostIds: HOSTS.toReversed() },
  { steps: { seconds: 60, aggregations: [] } },
  { steps: { seconds: 1.1, aggregations: [] } },
])('a resumed stream has exactly the remaining reports: %j', async (request) => {
  const { reports } = await stream(request);
  for (let at = 0; at < reports.length; at += Math.ceil(reports.length / 41)) {
    const { hostId, timestamp } = reports[at] as (typeof reports)[0];
    expect((await stream({ ...request, after: { hostId, timestamp } })).reports).toEqual(
      reports.slice(at + 1),
    );
  }
  expect((await stream({ ...request, after: { hostId: 'a1' } })).hosts).toEqual(HOSTS.slice(2));
});

test('the last event warns of unknown hosts, and of selectors that match on no host', async () => {
  const { last } = await stream({ hostIds: ['a', 'b', 'c'], metrics: ['only0', 'nothing'] });
  expect(last?.warnings?.messages).toEqual([
    'no host "c" has reported',
    expect.stringContaining('no series matches nothing'),
  ]);
});

test('the gap of one page makes the stream partial', async () => {
  const monitor = bench.monitorOver(bench.local);
  const missing = [{ what: 'history', from: 5, to: 9, why: 'the store is down' }];
  vi.spyOn(monitor, 'getMetrics').mockImplementationOnce(async (request) => ({
    ...(await bench.monitor.getMetrics(request)),
    completeness: { partial: true, missing, stalenessMs: 0 },
  }));
  expect((await stream({}, monitor)).last?.completeness).toMatchObject({ partial: true, missing });
});

test('wide reports are read on demand, in events of bounded size', async () => {
  const wide = new TypedBench(false);
  const metrics = Object.fromEntries(Array.from({ length: 2_000 }, (_, i) => [`m${i}`, i]));
  await wide.store(Array.from({ length: 100 }, (_, i) => reportOf('w', origin + i, metrics)));
  const reads = vi.spyOn(wide.monitor, 'getMetrics');
  await metricsEvents(wide.monitor, wholeHour(), signal).next();
  expect(reads).toHaveBeenCalledTimes(1);
  const { events, reports } = await stream({}, wide.monitor);
  expect(reports).toHaveLength(100);
  expect(Math.max(...events.map((event) => event.reports.length)) * 16_000).toBeLessThanOrEqual(EVENT_BYTES);
});

test.each<[string, Partial<StreamMetricsRequest>]>([
  ['time_missing', { range: undefined }],
  ['range_empty', { range: { start: 2, end: 1 } }],
  ['time_invalid', { after: { hostId: 'a', timestamp: Number.NaN } }],
  ['step_invalid', { steps: { seconds: 0, aggregations: [] } }],
  ['too_many_hosts', { hostIds: Array.from({ length: 1_001 }, String) }],
])('an invalid request fails with %s', async (reason, request) => {
  const error: unknown = await stream(request).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(Fault);
  expect(error).toMatchObject({ code: 'invalid_argument', reason });
});
