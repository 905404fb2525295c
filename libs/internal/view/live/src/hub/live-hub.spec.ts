import { FakeClock } from '@ringwatch/kernel/fake';
import { CLOSE_FROM_BYTES, CONFLATE_FROM_BYTES, LatestTable, parseServerFrame } from '../index.ts';
import { beforeEach, describe, expect, test } from 'vitest';
import { LiveHub, TICK_MS, type Viewer } from './live-hub.ts';
import { ReplayBuffer } from './replay-buffer.ts';

class FakeViewer implements Viewer {
  bufferedBytes = 0;
  closed: number | undefined;
  readonly sent: (string | Buffer)[] = [];
  send = (data: string | Buffer): void => void this.sent.push(data);
  close = (code: number): void => void (this.closed = code);
  types = (): string[] => this.sent.map((data) => parseServerFrame(data.toString()).type);
}

const schema = { hash: 'h', keys: ['load1'] };
const status = { state: 'live', partial: false, missing: [], sinceMs: 0 } as const;

let clock: FakeClock;
let latest: LatestTable;
let ready: boolean;
let hub: LiveHub;

beforeEach(() => {
  clock = new FakeClock();
  latest = new LatestTable();
  ready = true;
  hub = new LiveHub({
    clock,
    latest,
    ready: () => ready,
    status: () => status,
    intervalMs: () => 1_000,
    backends: {},
    replay: { buffer: new ReplayBuffer(clock), inScope: () => true, prepare: () => true },
    position: () => undefined,
  });
  hub.start();
});

function apply(host: string, timestamp: number): void {
  const report = { hostId: host, timestamp, intervalMs: 0, labels: undefined, schema, values: [timestamp] };
  const fresh = latest.offer(report);
  if (fresh !== undefined) hub.publish([fresh]);
}

function enter(filter: object = {}): FakeViewer {
  const viewer = new FakeViewer();
  hub.enter(viewer);
  hub.receive(viewer, JSON.stringify({ v: 1, type: 'subscribe', id: 'all', ...filter }));
  return viewer;
}

test('the reports of one tick are sent in one frame', async () => {
  const viewer = enter();
  for (let host = 0; host < 1_000; host++) apply(`h${host}`, 1);
  await clock.advance(TICK_MS);
  expect(viewer.types()).toEqual(['welcome', 'snapshot', 'update']);
});

test('a hub without viewers has no timer, and its next viewer misses nothing', async () => {
  hub.leave(enter());
  await clock.advance(TICK_MS);
  apply('a', 1);
  expect(clock.pending).toBe(0);
  const viewer = enter();
  apply('a', 2);
  await clock.advance(TICK_MS);
  const frames = viewer.sent.slice(1).map((data) => parseServerFrame(data.toString()));
  expect(frames).toMatchObject([
    { type: 'snapshot', reports: [{ timestamp: 1 }] },
    { type: 'update', reports: [{ timestamp: 2 }] },
  ]);
});

test('viewers of one subscription get the very same bytes', async () => {
  const viewers = [enter(), enter(), enter()];
  apply('a', 1);
  await clock.advance(TICK_MS);
  const frames = new Set(viewers.map((viewer) => viewer.sent.at(-1)));
  expect(frames.size).toBe(1);
  expect(hub.counts).toMatchObject({ viewers: 3, channels: 1 });
});

test('100 viewers with equal filters and 100 ids cost one encoding, and each reads its own id', async () => {
  const viewers = Array.from({ length: 100 }, (_, i) => {
    const viewer = new FakeViewer();
    hub.enter(viewer);
    hub.receive(
      viewer,
      JSON.stringify({ v: 1, type: 'subscribe', id: `mine "${i}"`, hosts: { ids: ['a'] } }),
    );
    return viewer;
  });
  const before = hub.counts.framesEncoded;
  apply('a', 1);
  await clock.advance(TICK_MS);
  expect([hub.counts.framesEncoded - before, hub.counts.channels]).toEqual([1, 1]);
  for (const [i, viewer] of viewers.entries()) {
    const frame = parseServerFrame(String(viewer.sent.at(-1)));
    expect(frame).toMatchObject({ type: 'update', id: `mine "${i}"`, reports: [{ host: 'a' }] });
  }
});

test('a viewer may subscribe to one filter under two ids, and end one of them', async () => {
  const viewer = enter();
  hub.receive(viewer, '{"v":1,"type":"subscribe","id":"again"}');
  apply('a', 1);
  await clock.advance(TICK_MS);
  const ids = (): unknown[] => viewer.sent.map((data) => JSON.parse(String(data)).id);
  expect(ids().slice(3)).toEqual(['all', 'again']);
  hub.receive(viewer, '{"v":1,"type":"unsubscribe","id":"all"}');
  apply('a', 2);
  await clock.advance(TICK_MS);
  expect(ids().slice(5)).toEqual(['again']);
});

test('a viewer that begins between report and tick gets the report once', async () => {
  apply('a', 1);
  const viewer = enter();
  await clock.advance(TICK_MS);
  expect(viewer.types()).toEqual(['welcome', 'snapshot']);
});

test('a subscription waits until the hosts are known, instead of getting an empty snapshot', async () => {
  ready = false;
  const viewer = enter();
  await clock.advance(1_000);
  expect(viewer.types()).toEqual(['welcome']);
  ready = true;
  apply('a', 1);
  hub.restart();
  expect(viewer.types()).toEqual(['welcome', 'snapshot']);
});

test('a viewer that unsubscribes while it waits gets nothing later', async () => {
  ready = false;
  const viewer = enter();
  hub.receive(viewer, '{"v":1,"type":"unsubscribe","id":"all"}');
  ready = true;
  hub.restart();
  expect(viewer.types()).toEqual(['welcome']);
});

test('a channel is removed when its last viewer leaves', () => {
  const viewer = enter();
  hub.leave(viewer);
  expect(hub.counts).toMatchObject({ viewers: 0, channels: 0 });
});

test('stopping closes sockets with code 1001', () => {
  const viewer = enter();
  hub.stop();
  expect([viewer.types().at(-1), viewer.closed]).toEqual(['closing', 1001]);
});

describe('a subscription with globs', () => {
  const webOnly = { hosts: { globs: ['web-*'] } };

  test('gets its snapshot once the hosts are matched, and then updates', async () => {
    apply('web-1', 1);
    const viewer = enter(webOnly);
    expect(viewer.types()).toEqual(['welcome']);
    await clock.advance(TICK_MS);
    apply('web-1', 2);
    apply('web-2', 1);
    await clock.advance(2 * TICK_MS);
    const frames = viewer.sent.slice(1).map((data) => parseServerFrame(data.toString()));
    expect(frames).toMatchObject([
      { type: 'snapshot', complete: true, reports: [{ host: 'web-1', timestamp: 1 }] },
      { type: 'update', reports: [{ host: 'web-1', timestamp: 2 }] },
      { type: 'update', reports: [{ host: 'web-2', timestamp: 1 }] },
    ]);
  });

  test('gets a report that came while its hosts were matched once', async () => {
    apply('web-1', 1);
    const viewer = enter(webOnly);
    apply('web-1', 2);
    apply('web-2', 1);
    await clock.advance(2 * TICK_MS);
    const frames = viewer.sent.slice(1).map((data) => parseServerFrame(data.toString()));
    expect(frames).toMatchObject([{ type: 'snapshot', reports: [{ timestamp: 2 }, { host: 'web-2' }] }]);
  });

  test('blocks for at most 5 ms, and does not delay a later viewer without globs', async () => {
    for (let host = 0; host < 1_000; host++) apply(`web-${host}`, 1);
    let workedMs = 0;
    const monotonicMs = clock.monotonicMs.bind(clock);
    clock.monotonicMs = () => monotonicMs() + (workedMs += 1); // Every host takes a millisecond.
    const slow = enter(webOnly);
    let longestMs = 0;
    for (let turn = 0; turn < 150; turn++) {
      const beforeMs = workedMs;
      await clock.advance(5);
      longestMs = Math.max(longestMs, workedMs - beforeMs);
    }
    expect(longestMs).toBeLessThan(20);
    expect([slow.types(), enter().types()]).toEqual([['welcome'], ['welcome', 'snapshot']]);
    for (let turn = 0; turn < 150; turn++) await clock.advance(5);
    expect(slow.types()).toEqual(['welcome', 'snapshot']);
  });

  test('stops matching when its last viewer leaves', async () => {
    apply('web-1', 1);
    const viewer = enter(webOnly);
    hub.leave(viewer);
    await clock.advance(TICK_MS);
    expect([viewer.types(), hub.counts.channels]).toEqual([['welcome'], 0]);
  });
});

describe('a slow viewer', () => {
  test('delays no other viewer, and gets the latest reports when it drains', async () => {
    const slow = enter();
    const quick = enter();
    slow.bufferedBytes = CONFLATE_FROM_BYTES;
    for (let t = 1; t <= 5; t++) {
      apply('a', t);
      await clock.advance(TICK_MS);
    }
    expect([slow.sent.length, quick.sent.length]).toEqual([2, 7]);
    slow.bufferedBytes = 0;
    await clock.advance(TICK_MS);
    const caughtUp = parseServerFrame(String(slow.sent.at(-1)));
    expect(caughtUp).toMatchObject({ type: 'update', skipped: 4, reports: [{ timestamp: 5 }] });
  });

  test('is closed with code 1013 when its backlog is too large', async () => {
    const slow = enter();
    slow.bufferedBytes = CLOSE_FROM_BYTES;
    await clock.advance(TICK_MS);
    expect(slow.closed).toBe(1013);
  });
});

describe('a deleted host', () => {
  const deleteHosts = (host: string): void => {
    latest.remove(host);
    hub.deleteHosts([host]);
  };
  const lastUpdate = (viewer: FakeViewer) => parseServerFrame(String(viewer.sent.at(-1)));

  test('loses its pending reports, and its later reports follow the deletion', async () => {
    const viewer = enter();
    apply('a', 1);
    await clock.advance(TICK_MS);
    apply('a', 2);
    deleteHosts('a');
    apply('a', 3);
    await clock.advance(TICK_MS);
    const frame = lastUpdate(viewer);
    expect(frame).toMatchObject({ forgotten: ['a'], hosts: [{ host: 'a' }], reports: [{ timestamp: 3 }] });
    expect(frame).toHaveProperty('reports.length', 1);
  });

  test("is neither in a later viewer's snapshot nor announced to that viewer", async () => {
    enter();
    apply('a', 1);
    await clock.advance(TICK_MS);
    deleteHosts('a');
    const late = enter();
    await clock.advance(TICK_MS);
    expect(late.types()).toEqual(['welcome', 'snapshot']);
    expect(lastUpdate(late)).toMatchObject({ hosts: [], reports: [] });
  });

  test('is not announced to viewers whose filter excludes it', async () => {
    const viewer = enter({ hosts: { ids: ['b'] } });
    apply('a', 1);
    await clock.advance(TICK_MS);
    deleteHosts('a');
    await clock.advance(TICK_MS);
    expect(viewer.types()).toEqual(['welcome', 'snapshot']);
  });

  test('is announced to a slow viewer when it drains, and does not reappear from the backlog', async () => {
    const slow = enter();
    apply('a', 1);
    await clock.advance(TICK_MS);
    slow.bufferedBytes = CONFLATE_FROM_BYTES;
    apply('a', 2);
    apply('b', 1);
    await clock.advance(TICK_MS);
    deleteHosts('a');
    await clock.advance(TICK_MS);
    slow.bufferedBytes = 0;
    await clock.advance(TICK_MS);
    expect(lastUpdate(slow)).toMatchObject({ forgotten: ['a'], reports: [{ host: 'b' }] });
  });

  test('is never announced if a glob was still being matched against it', async () => {
    const viewer = enter({ hosts: { globs: ['web-*'] } });
    await clock.advance(TICK_MS);
    apply('web-1', 1);
    await clock.advance(0);
    deleteHosts('web-1');
    await clock.advance(3 * TICK_MS);
    expect(viewer.types()).toEqual(['welcome', 'snapshot']);
  });
});

test("the table's host limit is reported only to viewers that may be missing hosts", () => {
  latest = new LatestTable(2);
  hub = new LiveHub({
    clock,
    latest,
    ready: () => true,
    status: () => status,
    intervalMs: () => 1,
    backends: {},
    replay: { buffer: new ReplayBuffer(clock), inScope: () => true, prepare: () => true },
    position: () => undefined,
  });
  for (const host of ['a', 'b', 'c']) apply(host, 1);
  const last = (viewer: FakeViewer) => parseServerFrame(String(viewer.sent.at(-1)));
  expect(last(enter())).toMatchObject({ complete: false, limited: { hosts: 2, total: 3 } });
  expect(last(enter({ hosts: { ids: ['c'] } }))).toMatchObject({ complete: true });
  expect(last(enter({ hosts: { ids: ['a'] } }))).toMatchObject({ complete: false, limited: { total: 3 } });
});
