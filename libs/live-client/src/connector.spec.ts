import { describe, expect, test } from 'vitest';
import { ALL_FEATURES, at, LIVE, Rig } from './fake-gateways.suite.ts';
import { isCutOff } from './index.ts';

describe('WebSocket', () => {
  test('gateways are tried in turn, with a jittered backoff that has a cap', async () => {
    const rig = new Rig({ gateways: ['a:1', 'b:1'] });
    rig.listen();
    const delays: number[] = [];
    for (let i = 0; i < 30; i++) {
      const beforeMs = rig.clock.nowMs();
      await rig.reconnect();
      delays.push(rig.clock.nowMs() - beforeMs);
    }
    expect(rig.sockets.slice(0, 3).map(({ url }) => url)).toEqual([
      'ws://a:1/live',
      'ws://b:1/live',
      'ws://a:1/live',
    ]);
    expect(Math.max(...delays.slice(0, 2))).toBeLessThan(1_002);
    expect(Math.max(...delays)).toBeGreaterThan(10_000);
    expect(Math.max(...delays)).toBeLessThan(15_502);
    expect(new Set(delays).size).toBe(30);
  });

  test('a socket that answers pings is kept; a silent one is quiet after 3 s and then replaced', async () => {
    const rig = new Rig();
    rig.listen();
    const socket = rig.socket.welcome().snapshot(['a@1']);
    await rig.clock.advance(15_000);
    expect([rig.client.state.phase, isCutOff(rig.client.state)]).toEqual(['stale', false]);
    socket.answersPings = false;
    await rig.clock.advance(3_000);
    expect([isCutOff(rig.client.state), socket.closed]).toEqual([true, false]);
    await rig.clock.advance(9_000);
    expect([socket.closed, rig.sockets.length]).toEqual([true, 2]);
  });

  test('a socket that never opens is replaced', async () => {
    const rig = new Rig();
    rig.listen();
    await rig.clock.advance(12_000);
    expect(rig.sockets).toHaveLength(2);
  });

  test('a gateway that has lost its brokers is left for the next one', async () => {
    const rig = new Rig({ gateways: ['a:1', 'b:1'] });
    rig.listen();
    rig.socket.welcome().send({ type: 'status', status: { ...LIVE, state: 'unavailable' } });
    await rig.clock.advance(16_000);
    expect(rig.socket.url).toBe('ws://b:1/live');
  });

  test('the phase follows the data', () => {
    const rig = new Rig();
    const phases = new Set<string>();
    rig.client.onState(({ phase }) => phases.add(phase));
    rig.listen();
    rig.socket.welcome().snapshot([]).snapshot(['a@1'], { serverTimeMs: 3_600_000 }).update(['a@2']);
    expect([...phases]).toEqual(['connecting', 'empty', 'live']);
    rig.socket.snapshot(['a@2'], { serverTimeMs: 3_600_000 });
    expect(rig.client.state.phase).toBe('stale');
    rig.socket.update([], { forgotten: ['a'] });
    expect(rig.client.state.phase).toBe('empty');
  });

  test('an unknown frame type is ignored, and another version is permanent until connect()', async () => {
    const rig = new Rig();
    rig.listen();
    rig.socket.welcome().sendText('{"v":1,"type":"news"}');
    expect(rig.socket.closed).toBe(false);
    rig.socket.sendText('{"v":2,"type":"welcome"}');
    await rig.clock.advance(60_000);
    expect([rig.events, rig.sockets.length]).toEqual([['error failed_precondition'], 1]);
    rig.client.connect();
    expect(rig.socket.welcome().requests).toHaveLength(1);
  });

  test('subscriptions are paced, and retried if the gateway limits their rate', async () => {
    const rig = new Rig();
    for (let i = 0; i < 10; i++) rig.listen();
    expect(rig.socket.welcome().requests).toHaveLength(8);
    const error = { type: 'error', id: rig.socket.id, reason: 'r', detail: '' } as const;
    rig.socket.send({ ...error, code: 'resource_exhausted', retryAfterMs: 500 });
    await rig.clock.advance(3_000);
    expect(rig.socket.requests).toHaveLength(11);
    rig.socket.send({ ...error, id: rig.socket.id, code: 'permission_denied' });
    expect([rig.events, rig.socket.closed]).toEqual([['error permission_denied'], false]);
  });
});

describe('QUIC', () => {
  async function onQuic(): Promise<Rig> {
    const rig = new Rig({ transport: 'auto' });
    rig.listen();
    rig.socket.welcome(ALL_FEATURES);
    await rig.clock.advance(1);
    rig.session.welcome(ALL_FEATURES);
    expect(rig.client.state.transport).toBe('websocket');
    rig.socket.snapshot(['a@1'], { position: at(1) });
    rig.session.resumed().update(['a@2'], { position: at(2) });
    return rig;
  }

  test('subscriptions move to QUIC by a resume, after their snapshot', async () => {
    const rig = await onQuic();
    expect(rig.session.url).toBe('https://a:4433/live?ticket=t');
    expect(rig.session.requests).toMatchObject([{ from: at(1) }]);
    expect([rig.client.state.transport, rig.socket.closed]).toEqual(['webtransport', true]);
    expect(rig.events).toEqual(['snapshot a@1', 'reports a@2']);
  });

  test('3 s of silence cause a resume over WebSocket, and QUIC is retried after a backoff', async () => {
    const rig = await onQuic();
    rig.session.answersPings = false;
    await rig.clock.advance(3_500);
    expect(rig.socket.welcome(ALL_FEATURES).requests).toMatchObject([{ from: at(2) }]);
    expect(rig.client.state).toMatchObject({
      transport: 'websocket',
      quicUnavailable: expect.stringContaining('3 s'),
    });
    await rig.clock.advance(4_000);
    expect(rig.sessions).toHaveLength(1);
    await rig.clock.advance(6_000);
    expect(rig.sessions).toHaveLength(2);
  });

  test('blocked UDP and a rejected ticket leave the WebSocket undisturbed', async () => {
    const rig = new Rig({ transport: 'auto' });
    rig.listen();
    rig.socket.welcome(ALL_FEATURES).snapshot([], { position: at(1) });
    await rig.clock.advance(21_000);
    rig.session.close(1008, 'the ticket has expired');
    expect([rig.sessions.length, rig.sockets.length, rig.socket.closed]).toEqual([2, 1, false]);
    expect(rig.events).toEqual(['snapshot']);
  });

  test('revoked access on QUIC is permanent', async () => {
    const rig = await onQuic();
    rig.session.close(1008, 'access was withdrawn');
    expect([rig.client.state.phase, rig.clock.pending]).toEqual(['error', 0]);
  });

  test('the transport can be chosen at run time', async () => {
    const rig = await onQuic();
    rig.client.setTransport('websocket');
    expect(rig.socket.welcome(ALL_FEATURES).requests).toMatchObject([{ from: at(2) }]);
    await rig.clock.advance(20_000);
    expect([rig.sessions.length, rig.session.closed, rig.client.state.transport]).toEqual([
      1,
      true,
      'websocket',
    ]);
    rig.client.setTransport('auto');
    await rig.clock.advance(1);
    expect(rig.sessions).toHaveLength(2);
  });
});
