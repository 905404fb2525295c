import { Fault } from '@ringwatch/kernel';
import { FakeClock, settle } from '@ringwatch/kernel/fake';
import { packValues, schemaOf, type Report } from '@ringwatch/metrics';
import { beforeEach, expect, test } from 'vitest';
import { LatestTable, type SourceStatus } from '../index.ts';
import { ReportFeed, type FeedEvent } from './report-feed.ts';

const schema = schemaOf(['load1']);

function report(hostId: string, timestamp: number): Report {
  const values = packValues([timestamp]);
  return { hostId, timestamp, intervalMs: 0, labels: undefined, schema, values, late: false };
}

function reset(logId: string, reports: readonly Report[], complete = true): FeedEvent {
  const place = { partition: 0, partitions: 1, logId, index: 1 };
  return { kind: 'reset', ...place, reports, complete, httpAddress: undefined };
}

const idle: FeedEvent = { kind: 'idle' };
const fault = new Fault('unavailable', 'connection refused');
const disconnected: FeedEvent = { kind: 'disconnected', broker: '127.0.0.1:7102', fault };

/** Events as a test pushes them. */
class Events implements AsyncIterable<FeedEvent> {
  #wake: (event: FeedEvent) => void = () => undefined;

  async *[Symbol.asyncIterator](): AsyncGenerator<FeedEvent> {
    for (;;) yield await new Promise<FeedEvent>((resolve) => (this.#wake = resolve));
  }

  async push(event: FeedEvent): Promise<void> {
    this.#wake(event);
    await settle();
  }
}

let clock: FakeClock;
let latest: LatestTable;
let feed: ReportFeed;
let events: Events;
let states: string[];
let snapshots: number;
let fresh: string[];
let forgotten: string[];

beforeEach(async () => {
  clock = new FakeClock();
  latest = new LatestTable();
  feed = new ReportFeed({ latest, clock });
  events = new Events();
  states = [];
  snapshots = 0;
  fresh = [];
  forgotten = [];
  void feed.follow(events, {
    onReports: (reports) => fresh.push(...reports.map(({ hostId, timestamp }) => `${hostId}@${timestamp}`)),
    onForgotten: (hostIds) => forgotten.push(...hostIds),
    onSnapshot: () => {
      snapshots++;
    },
    onStatus: ({ state }: SourceStatus) => states.push(state),
  });
  await settle();
});

test('is primed by the last part of a snapshot, not by the first', async () => {
  await events.push(reset('log', [report('a', 1)], false));
  expect([feed.primed, snapshots, states]).toEqual([false, 0, []]);
  await events.push(reset('log', [report('b', 1)]));
  expect([feed.primed, snapshots, states, latest.size]).toEqual([true, 1, ['live'], 2]);
});

test('is primed when every partition has sent its hosts, and deletes hosts per partition', async () => {
  const part = (partition: number, ...hosts: string[]): FeedEvent => {
    return {
      ...reset(
        'log',
        hosts.map((host) => report(host, 1)),
      ),
      partition,
      partitions: 2,
    } as FeedEvent;
  };
  await events.push(part(1, 'b', 'c'));
  expect([feed.primed, snapshots]).toEqual([false, 0]);
  await events.push(part(0, 'a'));
  expect([feed.primed, snapshots]).toEqual([true, 1]);
  await events.push(part(1, 'c'));
  expect([forgotten, latest.size]).toEqual([['b'], 2]);
});

test('a report from the snapshot is not published again', async () => {
  await events.push(reset('log', [report('a', 1)]));
  await events.push({ kind: 'applied', partition: 0, index: 2, reports: [report('a', 1), report('a', 2)] });
  expect(fresh).toEqual(['a@2']);
});

test('an idle stream stays live, and a silent stream is stale until its next event', async () => {
  await events.push(reset('log', []));
  await clock.advance(2_000);
  await events.push(idle);
  await clock.advance(3_000);
  expect(states).toEqual(['live']);
  await clock.advance(1_000);
  expect(states).toEqual(['live', 'stale']);
  await events.push(idle);
  expect(states).toEqual(['live', 'stale', 'live']);
});

test('a fast failover stays live, and a longer outage is unavailable with its cause', async () => {
  await events.push(reset('log', []));
  await events.push(disconnected);
  await clock.advance(500);
  await events.push(idle);
  expect(states).toEqual(['live']);
  await events.push(disconnected);
  await clock.advance(400);
  await events.push(disconnected);
  await clock.advance(1_000);
  expect(states).toEqual(['live', 'unavailable']);
  expect(feed.status.missing[0]).toContain('connection refused');
});

const hostIds = (): string[] => [...latest.values()].map(({ hostId }) => hostId);

test('a reset from another log clears the table immediately', async () => {
  await events.push(reset('log', [report('a', 1)]));
  await events.push(reset('other', [report('b', 1)], false));
  expect(hostIds()).toEqual(['b']);
});

test('a reset from the same log deletes the hosts that it omits', async () => {
  await events.push(reset('log', [report('a', 1), report('b', 1)]));
  await events.push(disconnected);
  await events.push(reset('log', [report('b', 1)], false));
  expect(hostIds()).toEqual(['a', 'b']);
  await events.push(reset('log', [report('c', 1)]));
  expect([hostIds(), forgotten, snapshots]).toEqual([['b', 'c'], ['a'], 2]);
});

test('an interrupted reset is discarded', async () => {
  await events.push(reset('log', [report('a', 1)]));
  await events.push(reset('log', [report('a', 1)], false));
  await events.push(disconnected);
  await events.push(reset('log', [report('b', 1)]));
  expect([hostIds(), forgotten]).toEqual([['b'], ['a']]);
});

test("a deletion is announced once, and the host's next report recreates it", async () => {
  await events.push(reset('log', [report('a', 5), report('b', 5)]));
  await events.push({ kind: 'forgotten', partition: 0, index: 2, hostIds: ['a', 'never-seen'] });
  expect([hostIds(), forgotten]).toEqual([['b'], ['a']]);
  await events.push({ kind: 'applied', partition: 0, index: 3, reports: [report('a', 4)] });
  expect(latest.get('a')).toMatchObject({ timestamp: 4 });
});

test('an out-of-order report is published in log order', async () => {
  await events.push(reset('log', [report('a', 10)]));
  const retried = [report('a', 8), report('a', 9), report('a', 8)];
  await events.push({ kind: 'applied', partition: 0, index: 2, reports: [report('a', 11), ...retried] });
  expect(fresh).toEqual(['a@11', 'a@8', 'a@9']);
  expect(latest.get('a')?.timestamp).toBe(11);
});

test('a current report becomes the latest after reports with future timestamps', async () => {
  const now = clock.nowMs() / 1000;
  await events.push(reset('log', [report('a', now + 240)]));
  await events.push({ kind: 'applied', partition: 0, index: 2, reports: [report('a', now + 1)] });
  expect(latest.get('a')).toMatchObject({ timestamp: now + 1, clockWentBackFrom: now + 240 });
});

test("hosts beyond the table's limit are reported as missing", async () => {
  latest = new LatestTable(1);
  feed = new ReportFeed({ latest, clock });
  void feed.follow(events, {
    onReports: () => undefined,
    onForgotten: () => undefined,
    onSnapshot: () => undefined,
    onStatus: ({ state }) => states.push(state),
  });
  await settle();
  await events.push(reset('log', [report('a', 1), report('b', 1)]));
  expect(feed.status).toMatchObject({
    state: 'live',
    partial: true,
    missing: ['1 of 2 hosts: the gateway keeps the 1 that reported last'],
    limited: { hosts: 1, total: 2 },
  });
  await events.push({ kind: 'forgotten', partition: 0, index: 2, hostIds: ['a'] });
  expect(feed.status).toMatchObject({ state: 'live', partial: false, missing: [] });
});

test('an unreachable partition is named as missing, and does not hold back the others', async () => {
  await events.push({ ...reset('log', [report('a', 1)]), partitions: 2 } as FeedEvent);
  expect(feed.primed).toBe(false);
  await events.push({ kind: 'idle', unreachable: 1 });
  expect([feed.primed, snapshots]).toEqual([true, 1]);
  const missing = ['partition 1 has no reachable replica that is up to date'];
  expect(feed.status).toMatchObject({ unreachablePartitions: 1, state: 'live', partial: true, missing });
  await events.push({ ...reset('log', [report('b', 1)]), partition: 1, partitions: 2 } as FeedEvent);
  expect([feed.status.partial, snapshots]).toEqual([false, 2]);
  await events.push({ kind: 'idle', unreachable: 1 });
  expect(feed.status.missing).toEqual(missing);
  await events.push({ kind: 'idle', reached: { partition: 1, index: 1 } });
  expect(feed.status.missing).toEqual([]);
});
