import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { encodeFrame, type ServerFrame } from '@ringwatch/live';
import { beforeEach, expect, test } from 'vitest';
import { isCutOff, LiveConnection, type Socket } from './live-connection.ts';
import type { SeenReport } from './subscription.ts';

class FakeSocket implements Socket {
  readonly sent: string[] = [];
  closed = false;
  onopen: Socket['onopen'] = null;
  onmessage: Socket['onmessage'] = null;
  onclose: Socket['onclose'] = null;
  send = (text: string): void => void this.sent.push(text);
  close = (): void => void (this.closed = true);
  emit = (frame: ServerFrame): void => this.onmessage?.({ data: encodeFrame(frame) });
}

let clock: FakeClock;
let sockets: FakeSocket[];
let connection: LiveConnection;
let received: SeenReport[];
let resets: number;
let forgotten: string[];

const newest = (): FakeSocket => sockets.at(-1) as FakeSocket;
const phase = (): string => connection.state.value.phase;
const quiet = (): boolean => connection.state.value.quietSinceMs !== undefined;

function snapshot(hosts: readonly string[], ageMs = 0): ServerFrame {
  const serverTimeMs = clock.nowMs();
  const timestamp = (serverTimeMs - ageMs) / 1000;
  const reports = hosts.map((host) => ({ host, timestamp, schema: 0, values: [1] }));
  const known = hosts.map((host) => ({ host, intervalMs: 1_000, labels: {} }));
  const schemas = [{ id: 0, keys: ['load1'] }];
  const shared = { type: 'snapshot', id: 'fleet', first: true, complete: true } as const;
  return { ...shared, serverTimeMs, schemas, hosts: known, reports };
}

function update(host: string): ServerFrame {
  const serverTimeMs = clock.nowMs();
  const reports = [{ host, timestamp: serverTimeMs / 1000, schema: 0, values: [2] }];
  return { type: 'update', id: 'fleet', serverTimeMs, reports };
}

function welcome(): ServerFrame {
  const status = { state: 'live', partial: false, missing: [], sinceMs: 0 } as const;
  const backends = { store: 'redis' };
  return { type: 'welcome', serverTimeMs: clock.nowMs(), intervalMs: 1_000, backends, status };
}

beforeEach(() => {
  clock = new FakeClock();
  sockets = [];
  received = [];
  resets = 0;
  forgotten = [];
  connection = new LiveConnection({
    clock,
    random: new SeededRandom(1),
    openSocket: () => {
      sockets.push(new FakeSocket());
      return newest();
    },
  });
  const receive = (_hosts: unknown, reports: readonly SeenReport[]): void => void received.push(...reports);
  connection.subscribe(
    { type: 'subscribe', id: 'fleet' },
    {
      reset: () => void resets++,
      receive,
      forget: (hosts) => void forgotten.push(...hosts),
    },
  );
  connection.connect();
  newest().onopen?.();
  newest().emit(welcome());
});

test('subscribes as soon as the socket is open and passes on the decoded reports', () => {
  expect(newest().sent).toEqual([encodeFrame({ type: 'subscribe', id: 'fleet' })]);
  newest().emit(snapshot(['web-1']));
  expect(received).toMatchObject([{ host: 'web-1', keys: ['load1'], values: [1] }]);
  expect(phase()).toBe('live');
  expect(connection.state.value.backends).toEqual({ store: 'redis' });
});

test('a rate-limited subscription is retried once, after the delay that the gateway gives', async () => {
  const refusal = { type: 'error', code: 'resource_exhausted', reason: 'too_many_subscribes' } as const;
  newest().sent.length = 0;
  newest().emit({ ...refusal, detail: 'later', id: 'fleet', retryAfterMs: 400 });
  newest().emit({ ...refusal, detail: 'later', id: 'fleet', retryAfterMs: 500 });
  await clock.advance(499);
  expect(newest().sent).toEqual([]);
  await clock.advance(1_000);
  expect(newest().sent).toEqual([encodeFrame({ type: 'subscribe', id: 'fleet' })]);
});

test('a cancelled subscription is not retried', async () => {
  const unsubscribe = connection.subscribe(
    { type: 'subscribe', id: 'host' },
    { reset: () => undefined, receive: () => undefined, forget: () => undefined },
  );
  const code = 'resource_exhausted';
  newest().emit({ type: 'error', code, reason: code, detail: 'later', id: 'host', retryAfterMs: 400 });
  unsubscribe();
  newest().sent.length = 0;
  await clock.advance(1_000);
  expect(newest().sent).toEqual([]);
});

test('a fleet without hosts is empty', () => {
  newest().emit(snapshot([]));
  expect(phase()).toBe('empty');
});

test('three intervals without a report make it stale, the next report live again', async () => {
  newest().emit(snapshot(['web-1']));
  await clock.advance(2_999);
  expect(phase()).toBe('live');
  await clock.advance(1);
  expect(phase()).toBe('stale');
  newest().emit(update('web-1'));
  expect(phase()).toBe('live');
});

test('a snapshot of old reports is stale, not live', () => {
  newest().emit(snapshot(['web-1'], 60_000));
  expect(phase()).toBe('stale');
  expect(received[0]?.seenAtMs).toBe(clock.nowMs() - 60_000);
});

test('a gateway that lost its brokers makes the page stale', () => {
  newest().emit(snapshot(['web-1']));
  newest().emit({
    type: 'status',
    status: { state: 'unavailable', partial: true, missing: ['broker'], sinceMs: 0 },
  });
  expect(phase()).toBe('stale');
  expect(connection.state.value.source?.missing).toEqual(['broker']);
});

test('a lost socket reconnects after a countdown and resubscribes', async () => {
  newest().emit(snapshot(['web-1']));
  newest().onclose?.({ code: 1006, reason: '' });
  expect(phase()).toBe('reconnecting');
  expect(connection.state.value.retryAtMs).toBeGreaterThan(clock.nowMs());
  await clock.advance(1_100);
  expect(sockets).toHaveLength(2);
  newest().onopen?.();
  expect(newest().sent).toHaveLength(1);
  newest().emit(welcome());
  expect(phase()).toBe('reconnecting');
  newest().emit(snapshot(['web-1']));
  expect([phase(), resets]).toEqual(['live', 2]);
});

test('the reconnect backoff grows up to its cap', async () => {
  const waits: number[] = [];
  for (let attempt = 0; attempt < 30; attempt++) {
    newest().onclose?.({ code: 1006, reason: '' });
    waits.push((connection.state.value.retryAtMs as number) - clock.nowMs());
    await clock.advance((waits.at(-1) as number) + 1);
  }
  expect(Math.max(...waits)).toBeGreaterThan(5_000);
  expect(Math.max(...waits)).toBeLessThanOrEqual(15_500);
});

test('skipped reports are counted, with the time of the last skip', () => {
  newest().emit(snapshot(['web-1']));
  newest().emit({ ...update('web-1'), skipped: 3 } as ServerFrame);
  newest().emit({ ...update('web-1'), skipped: 2 } as ServerFrame);
  expect(connection.state.value).toMatchObject({ skipped: 5, skippedAtMs: clock.nowMs() });
});

test('a rejection is an error and is not retried automatically', async () => {
  newest().onclose?.({ code: 1008, reason: 'origin' });
  await clock.advance(60_000);
  expect([phase(), sockets.length]).toEqual(['error', 1]);
  connection.connect();
  expect([phase(), sockets.length]).toEqual(['connecting', 2]);
});

test('a gateway of another version is an error that says to reload', () => {
  newest().onmessage?.({ data: '{"v":2,"type":"welcome"}' });
  expect(phase()).toBe('error');
  expect(connection.state.value.fault?.title).toContain('reload');
});

test('a frame of an unknown type is ignored', () => {
  newest().emit(snapshot(['web-1']));
  newest().onmessage?.({ data: '{"v":1,"type":"of-tomorrow"}' });
  expect([phase(), sockets[0]?.closed]).toEqual(['live', false]);
});

test('a frame that cannot be decoded closes the socket', () => {
  newest().emit(snapshot(['web-1']));
  const reports = [{ host: 'web-1', timestamp: 1, schema: 9, values: [1] }];
  newest().emit({ type: 'update', id: 'fleet', serverTimeMs: 0, reports });
  expect([phase(), sockets[0]?.closed]).toEqual(['reconnecting', true]);
});

test('an unresponsive socket is closed, and a socket that answers pings is kept', async () => {
  newest().emit(snapshot(['web-1']));
  for (let i = 0; i < 6; i++) {
    await clock.advance(10_000);
    newest().emit({ type: 'pong', serverTimeMs: 0 });
  }
  expect([phase(), sockets.length]).toEqual(['stale', 1]);
  await clock.advance(40_000);
  expect(sockets[0]?.closed).toBe(true);
});

test('hosts that are silent on a socket that answers pings are stale', async () => {
  newest().emit(snapshot(['web-1']));
  for (let i = 0; i < 6; i++) {
    await clock.advance(1_500);
    expect(newest().sent.at(-1)).toBe(encodeFrame({ type: 'ping' }));
    newest().emit({ type: 'pong', serverTimeMs: 0 });
  }
  expect([phase(), quiet(), sockets.length]).toEqual(['stale', false, 1]);
});

test('three seconds without a frame mark the connection as quiet, and host statuses as unknown', async () => {
  newest().emit(snapshot(['web-1']));
  expect([isCutOff(connection.state.value), quiet()]).toEqual([false, false]);
  await clock.advance(3_000);
  expect([quiet(), isCutOff(connection.state.value)]).toEqual([true, true]);
  expect(connection.state.value.quietSinceMs).toBe(clock.nowMs() - 3_000);
});

test('a quiet socket recovers when a frame arrives', async () => {
  newest().emit(snapshot(['web-1']));
  await clock.advance(5_000);
  newest().emit(update('web-1'));
  expect([phase(), quiet(), isCutOff(connection.state.value), sockets.length]).toEqual([
    'live',
    false,
    false,
    1,
  ]);
});

test('a socket that stays quiet or never opens is replaced', async () => {
  newest().emit(snapshot(['web-1']));
  await clock.advance(10_500);
  expect([phase(), quiet(), sockets[0]?.closed]).toEqual(['reconnecting', false, true]);
  await clock.advance(1_100);
  expect(sockets).toHaveLength(2);
  await clock.advance(12_000);
  expect(sockets.length).toBeGreaterThan(2);
});

test('hosts that state no interval may be silent for three minutes', async () => {
  const frame = snapshot(['web-1']);
  if (frame.type === 'snapshot')
    newest().emit({ ...frame, hosts: [{ host: 'web-1', intervalMs: 0, labels: {} }] });
  for (let second = 0; second < 179; second++) {
    await clock.advance(1_000);
    newest().emit({ type: 'pong', serverTimeMs: 0 });
  }
  expect(phase()).toBe('live');
  await clock.advance(1_000);
  newest().emit({ type: 'pong', serverTimeMs: 0 });
  expect(phase()).toBe('stale');
});

test('deleting the last host makes the page empty, not stale', async () => {
  newest().emit(welcome());
  newest().emit(snapshot(['web-1', 'web-2']));
  const gone = (host: string): ServerFrame => {
    return { type: 'update', id: 'fleet', serverTimeMs: clock.nowMs(), forgotten: [host], reports: [] };
  };
  newest().emit(gone('web-1'));
  expect(phase()).toBe('live');
  newest().emit(gone('web-2'));
  expect(phase()).toBe('empty');
  await clock.advance(2_000);
  expect(phase()).toBe('empty');
});

test('deleted hosts and out-of-order reports are passed to the sink', () => {
  newest().emit(snapshot(['web-1', 'web-2']));
  const [report] = (update('web-1') as Extract<ServerFrame, { type: 'update' }>).reports;
  newest().emit({
    type: 'update',
    id: 'fleet',
    serverTimeMs: clock.nowMs(),
    forgotten: ['web-2'],
    reports: report === undefined ? [] : [{ ...report, older: true }],
  });
  expect([forgotten, received.map(({ older }) => older)]).toEqual([['web-2'], [false, false, true]]);
});
