import type { Clock } from '@ringwatch/kernel';
import { EXIT, Failure, type Consumer } from '@ringwatch/operator-client';
import { expect, test } from 'vitest';
import { formatStatus } from './config-output.ts';
import { waitForConsumers } from './wait-for-consumers.ts';

function consumer(name: string, state: Consumer['state']): Consumer {
  const rejected = state === 'rejecting' ? [{ id: 'routes/a', detail: 'bad\n\u001B[2J' }] : [];
  return {
    role: 'broker',
    name,
    state,
    lastSeenMs: 0,
    behind: state === 'behind' ? ['routes/b'] : [],
    rejected,
  };
}

/** Waits for at most 30 s on a clock that skips every sleep. */
async function waitWith(consumersAt: (nowMs: number) => Consumer[], unconfigured: readonly string[] = []) {
  let nowMs = 0;
  const after: Clock['after'] = (delayMs, fire) => {
    nowMs += delayMs;
    queueMicrotask(fire);
    return () => undefined;
  };
  const clock = { nowMs: () => nowMs, monotonicMs: () => nowMs, after };
  const sources = { consumers: async () => consumersAt(nowMs), unconfigured: async () => unconfigured };
  return { ...(await waitForConsumers(sources, 30_000, clock)), nowMs };
}

test('the wait outlasts an outage and an old rejection, and does not await silent consumers', async () => {
  const result = await waitWith((nowMs) => {
    if (nowMs < 1_000) throw new Failure('down', EXIT.unavailable);
    return [consumer('a', nowMs < 2_000 ? 'rejecting' : 'current'), consumer('b', 'silent')];
  });
  expect(result).toMatchObject({ failure: undefined, nowMs: 2_000 });
  expect(result.lines).toEqual([expect.stringContaining('b is silent'), '1 of 1 live consumer current']);
});

test.each([
  ['behind', 30_000, 'broker b is behind: waiting for routes/b'],
  ['rejecting', 10_000, 'broker b is rejecting: rejects routes/a'],
] as const)('a consumer that stays %s fails the wait after %i ms', async (state, elapsedMs, line) => {
  const { failure, lines, nowMs } = await waitWith(() => [consumer('a', 'current'), consumer('b', state)]);
  expect(failure?.message).toContain('not in force on b');
  expect(lines[0]).toContain(line);
  expect(nowMs).toBe(elapsedMs);
});

test.each([
  ['no consumer', []],
  ['only a silent broker', [consumer('a', 'silent')]],
  ['only a gateway', [{ ...consumer('a', 'current'), role: 'gateway' as const }]],
])('the wait fails with %s', async (_, consumers) => {
  const { failure } = await waitWith(() => consumers);
  expect(failure?.message).toContain('not in force: no broker reports to config-sync');
});

test('the wait outlasts the empty list of a restarted config-sync', async () => {
  const result = await waitWith((nowMs) => (nowMs < 5_000 ? [] : [consumer('a', 'current')]));
  expect(result).toMatchObject({ failure: undefined, nowMs: 5_000 });
});

test('an unconfigured process fails the wait, although all consumers are current', async () => {
  const { failure } = await waitWith(() => [consumer('a', 'current')], ['broker-2: no setting reaches it']);
  expect(failure?.message).toContain('not in force: broker-2: no setting reaches it');
});

test('the status shows drift, and escapes the text of consumers', () => {
  const authority = { store: 'consul' as const, fault: null, held: [], unreadable: [] };
  const drift = [{ id: 'routes/a', what: 'edited', atMs: 0 }];
  const counts = { driftTotal: 1, comparisons: 0, mismatches: 0, lagMs: 0 };
  const text = formatStatus({ mode: 'dual', authority, copy: null, drift, ...counts }, [
    consumer('a', 'rejecting'),
  ]);
  expect(text).toContain('1970-01-01T00:00:00Z  routes/a: edited');
  expect(text).toContain(String.raw`rejects routes/a: bad\n\u001b[2J`);
});
