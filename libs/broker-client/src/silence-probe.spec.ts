import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { SilenceProbe } from './silence-probe.ts';

/** The peer responds to the requests after these times, and never to a probe. */
async function eventsAfter(latenciesMs: readonly number[]) {
  const clock = new FakeClock();
  const events: string[] = [];
  const probe = new SilenceProbe(
    clock,
    () => events.push('probe'),
    () => events.push('dead'),
  );
  for (const latencyMs of latenciesMs) {
    probe.recordRequest();
    await clock.advance(latencyMs);
    probe.recordResponse();
  }
  return events;
}

test('a fast connection that falls silent is dead after 4 s', async () => {
  expect(await eventsAfter([200, 4_100])).toEqual(['probe', 'dead']);
});

test('a broker that slows down under its load gets no probes', async () => {
  expect(await eventsAfter([500, 1_500, 300, 5_000, 9_000])).toEqual([]);
});

test('a slow start on a new connection extends the wait', async () => {
  expect(await eventsAfter([8_000, 6_000])).toEqual([]);
});

test('the wait is short again after the load', async () => {
  expect(await eventsAfter([5_000, ...Array.from({ length: 30 }, () => 10), 4_100])).toEqual([
    'probe',
    'dead',
  ]);
});
