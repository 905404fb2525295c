import { describe, expect, test } from 'vitest';
import { ALL_FEATURES, at, describeEvent, Rig } from './fake-gateways.suite.ts';
import type { Filters, LiveEvents } from './index.ts';

async function take(events: LiveEvents, count: number): Promise<string[]> {
  const taken: string[] = [];
  while (taken.length < count) {
    const next = await events.next();
    taken.push(next.done === true ? 'done' : describeEvent(next.value));
  }
  return taken;
}

describe('resume', () => {
  test('a replay omits the reports delivered beyond the position, and marks overtaken ones', async () => {
    const rig = new Rig();
    rig.listen();
    rig.socket.welcome(ALL_FEATURES).snapshot(['a@1'], { position: at(1) });
    rig.socket.update(['a@4']).update(['a@2'], { position: at(2) });
    const next = (await rig.reconnect()).welcome(ALL_FEATURES);
    expect(next.requests).toMatchObject([{ from: at(2) }]);
    next.resumed().update(['b@3']);
    expect(rig.events.at(-1)).toBe('reports b@3');
    next.update(['a@4', 'a@5'], { position: at(5) }).update(['a@7']);
    (await rig.reconnect()).welcome(ALL_FEATURES).resumed().update(['a@6', 'a@7', 'a@8']);
    expect(rig.events.slice(-3)).toEqual(['reports a@5', 'reports a@7', 'reports a@6:older a@8']);
  });

  test('a timestamp may be used again after a deletion, and after a clock went back', async () => {
    const rig = new Rig();
    rig.listen();
    rig.socket.welcome(ALL_FEATURES).snapshot(['a@1', 'b@9'], { position: at(1) });
    const hosts = [{ host: 'b', intervalMs: 0, labels: {}, clockWentBackFrom: 9 }];
    const next = (await rig.reconnect()).welcome(ALL_FEATURES).resumed();
    next.update(['a@1', 'b@2'], { forgotten: ['a'], hosts }).update(['b@2']);
    expect(rig.events.slice(1)).toEqual(['deleted a', 'reports a@1 b@2', 'reports b@2']);
  });

  test("a gateway's reset is passed on once, and the snapshot marks repeated reports", async () => {
    const rig = new Rig();
    rig.listen();
    rig.socket
      .welcome(ALL_FEATURES)
      .snapshot(['a@1', 'b@1'], { position: at(1) })
      .update(['a@2']);
    const next = (await rig.reconnect()).welcome(ALL_FEATURES);
    next.send({ type: 'reset', id: next.id, reason: 'position_expired' });
    next.snapshot(['a@1', 'b@5']).update(['a@2']);
    expect(rig.events.slice(2)).toEqual(['reset position_expired', 'snapshot a@2:repeated b@5']);
  });

  test('an interrupted snapshot is not resumed', async () => {
    const rig = new Rig();
    rig.listen();
    rig.socket
      .welcome(ALL_FEATURES)
      .snapshot([], { position: at(1) })
      .snapshot(['a@1'], { complete: false });
    expect((await rig.reconnect()).welcome(ALL_FEATURES).requests[0]).not.toHaveProperty('from');
  });

  test('the reports of an undecodable frame are delivered by the replay', async () => {
    const rig = new Rig();
    rig.listen();
    const reports = [0, 9].map((schema) => ({ host: 'a', timestamp: 2 + schema, schema, values: [1] }));
    rig.socket
      .welcome(ALL_FEATURES)
      .snapshot([], { position: at(1) })
      .update([], { reports, position: at(2) });
    const next = (await rig.reconnect()).welcome(ALL_FEATURES).resumed().update(['a@2', 'a@11']);
    expect(next.requests).toMatchObject([{ from: at(1) }]);
    expect(rig.events).toEqual(['snapshot', 'reports a@2 a@11']);
  });
});

describe('changes at run time', () => {
  test('everyMs changes by a resume, and its skipped reports do not count as slow reading', () => {
    const rig = new Rig();
    const handle = rig.listen();
    rig.socket
      .welcome(ALL_FEATURES)
      .snapshot([], { position: at(1) })
      .update([], { skipped: 2 });
    handle.setEveryMs(5_000);
    expect(rig.socket.requests[1]).toMatchObject({ from: at(1), everyMs: 5_000 });
    rig.socket.resumed().update(['a@9'], { skipped: 4 });
    expect(rig.events.slice(1)).toEqual(['gap 2 slow_reader', 'gap 4 every_ms', 'reports a@9']);
    expect(rig.client.state.skipped).toBe(2);
  });

  test('new filters start with a reset, and frames for the previous filters are ignored', () => {
    const rig = new Rig();
    const handle = rig.listen();
    const { id } = rig.socket.welcome(ALL_FEATURES).snapshot(['a@1'], { position: at(1) });
    handle.setFilters({ metrics: { names: ['load1'] } });
    rig.socket.update(['a@2'], { id }).snapshot(['a@1']);
    expect(rig.socket.received[1]).toEqual({ type: 'unsubscribe', id });
    expect(rig.events).toEqual(['snapshot a@1', 'reset filters_changed', 'snapshot a@1']);
  });
});

describe('iterator', () => {
  test('a full queue suspends the subscription, which resumes from its position', async () => {
    const rig = new Rig();
    const events = rig.client.subscribe({}, { queueReportsMax: 4 });
    rig.socket.welcome(ALL_FEATURES).snapshot([], { position: at(0) });
    for (let n = 1; n <= 1_000; n++) rig.socket.update([`a@${n}`], { position: at(n) });
    expect(rig.socket.received.map(({ type }) => type)).toEqual(['subscribe', 'unsubscribe']);
    expect(await take(events, 3)).toEqual(['snapshot', 'reports a@1', 'reports a@2']);
    expect(rig.socket.requests[1]).toMatchObject({ from: at(4) });
    rig.socket.resumed().update(['a@5']);
    expect(await take(events, 3)).toEqual(['reports a@3', 'reports a@4', 'reports a@5']);
  });

  test('a snapshot that is larger than the queue is completed before the pause', () => {
    const rig = new Rig();
    rig.client.subscribe({}, { queueReportsMax: 1 });
    rig.socket.welcome(ALL_FEATURES).snapshot(['a@1'], { complete: false });
    rig.socket.snapshot(['b@1'], { first: false, complete: false });
    expect(rig.socket.received).toHaveLength(1);
    rig.socket.snapshot(['c@1'], { first: false, position: at(1) });
    expect(rig.socket.received).toHaveLength(2);
  });

  test.each(['abort', 'return', 'close'])(
    '%s ends a pending read and leaves no socket or timer',
    async (how) => {
      const [rig, abort] = [new Rig(), new AbortController()];
      const events = rig.client.subscribe({}, { signal: abort.signal });
      rig.socket.welcome();
      const pending = take(events, 1);
      if (how === 'abort') abort.abort();
      else if (how === 'return') await events.return?.();
      else rig.client.close();
      expect(await pending).toEqual(['done']);
      expect([rig.socket.closed, rig.clock.pending]).toEqual([true, 0]);
    },
  );

  test('a permanent error is thrown after the queued events, and to later subscribers too', async () => {
    const rig = new Rig();
    rig.client.connect();
    const events = rig.client.subscribe();
    rig.socket.welcome().snapshot(['a@1']).close(1008, 'access was withdrawn');
    expect(await take(events, 1)).toEqual(['snapshot a@1']);
    await expect(events.next()).rejects.toMatchObject({ code: 'permission_denied' });
    const later = rig.client.subscribe();
    rig.socket.close(401, 'unknown token');
    await expect(later.next()).rejects.toMatchObject({ code: 'unauthenticated' });
  });
});

describe('invalid input', () => {
  test.each<[string, unknown]>([
    ['a misspelt filter', { host: { ids: ['a'] } }],
    ['a string in place of a list', { hosts: { ids: 'a' } }],
    ['too many patterns', { hosts: { ids: Array.from({ length: 101 }, String) } }],
    ['null', null],
  ])('%s is rejected before connecting', (_what, filters) => {
    const rig = new Rig();
    expect(() => rig.client.subscribe(filters as Filters)).toThrow('[invalid_argument] cannot subscribe');
    expect(rig.sockets).toEqual([]);
  });

  test.each([
    [[]],
    [['']],
    [['ftp://a']],
    [['a:99999']],
    [['http://me:secret@a']],
    [['http://a?token=secret']],
  ])('the gateways %j are rejected without showing a secret', (gateways) =>
    expect(() => new Rig({ gateways })).toThrow(/^\[invalid_argument](?!.*secret)/),
  );

  test.each([
    ['a:1', 'ws://a:1/live'],
    ['https://a/prefix/', 'wss://a/prefix/live'],
    ['wss://[::1]:2/live', 'wss://[::1]:2/live'],
  ])('the gateway %s is reached at %s', (gateway, url) => {
    const rig = new Rig({ gateways: [gateway] });
    rig.client.connect();
    expect(rig.socket.url).toBe(url);
  });
});
