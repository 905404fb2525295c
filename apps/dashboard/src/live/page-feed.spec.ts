import { LiveClient, type SocketEvents } from '@ringwatch/live-client';
import { FakeClock } from '@ringwatch/kernel/fake';
import { encodeFrame, parseClientFrame, type ServerFrame, type SubscribeFrame } from '@ringwatch/live';
import { beforeEach, expect, test } from 'vitest';
import { HostWindow } from '../host/host-window.ts';
import { HIDDEN_EVERY_MS, PageFeed } from './page-feed.ts';

let clock: FakeClock;
let feed: PageFeed;
let socket: SocketEvents;
let request: SubscribeFrame;
let window: HostWindow;

const emit = (frame: ServerFrame): void => socket.message(encodeFrame(frame));
const positionAt = (index: number) => ({ logId: 'log', indexes: [index] });
const about = (timestamp: number) => ({
  id: request.id,
  serverTimeMs: timestamp * 1_000,
  reports: [{ host: 'a', timestamp, schema: 0, values: [timestamp] }],
  position: positionAt(timestamp),
});

beforeEach(() => {
  clock = new FakeClock();
  const send = (text: string): void => {
    const frame = parseClientFrame(text);
    if (frame.type === 'subscribe') request = frame;
  };
  const client = new LiveClient({
    gateways: ['http://gateway'],
    clock,
    openSocket: (_url, events) => {
      socket = events;
      return { send, close: () => undefined };
    },
  });
  feed = new PageFeed(client, () => clock.nowMs());
  window = new HostWindow();
  feed.subscribe({ hosts: { ids: ['a'] } }, window);
  const status = { state: 'live', partial: false, missing: [], sinceMs: 0 } as const;
  const features = ['resume', 'everyMs'];
  emit({ type: 'welcome', serverTimeMs: 0, intervalMs: 1_000, backends: {}, status, features });
  const hosts = [{ host: 'a', intervalMs: 1_000, labels: {} }];
  const schemas = [{ id: 0, keys: ['load1'] }];
  emit({ type: 'snapshot', first: true, complete: true, schemas, hosts, ...about(1) });
});

test('snapshots, updates and deletions reach the sink, and the state signal follows the client', () => {
  emit({ type: 'update', ...about(2) });
  expect([window.times, window.snapshots.value, feed.state.value.phase]).toEqual([[1, 2], 1, 'live']);
  emit({ type: 'update', ...about(3), reports: [], forgotten: ['a'] });
  expect([window.times, feed.state.value.phase]).toEqual([[], 'empty']);
});

test('a hidden tab limits its rate, and queries the skipped reports once when it is shown', () => {
  feed.setHidden(true);
  expect(request.everyMs).toBe(HIDDEN_EVERY_MS);
  emit({ type: 'update', ...about(11), skipped: 9 });
  expect([window.snapshots.value, feed.state.value.skipped]).toEqual([1, 0]);
  feed.setHidden(false);
  expect([request.everyMs, request.from]).toEqual([undefined, positionAt(11)]);
  feed.setHidden(true);
  feed.setHidden(false);
  expect(window.snapshots.value).toBe(2);
});

test('hosts are judged as of the last rate-limited update until the tab has caught up', async () => {
  const dataAtMs = clock.nowMs();
  feed.setHidden(true);
  await clock.advance(1_000);
  emit({ type: 'pong', serverTimeMs: 0 });
  feed.setHidden(false);
  expect(feed.heardAtMs).toBe(dataAtMs);
  await clock.advance(2_000);
  expect(feed.heardAtMs).toBe(dataAtMs + 1_000);
});

test('an invalid filter is reported until its view is closed', () => {
  const names = Array.from({ length: 101 }, (_, i) => `m${i}`);
  const unsubscribe = feed.subscribe({ metrics: { names } }, new HostWindow());
  expect(feed.rejected.value?.detail).toContain('100');
  unsubscribe();
  expect(feed.rejected.value).toBeUndefined();
});
