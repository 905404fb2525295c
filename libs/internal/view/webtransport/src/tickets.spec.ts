import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { TICKET_LIFETIME_MS, Tickets, TICKETS_MAX, TICKETS_PER_CLIENT_MAX } from './tickets.ts';

test('a ticket returns its own grant once', () => {
  const tickets = new Tickets<string>(new FakeClock());
  const [first, second] = [tickets.issue('a', 'first'), tickets.issue('a', 'second')];
  expect(tickets.redeem(second.ticket)).toBe('second');
  expect(tickets.redeem(second.ticket)).toBeUndefined();
  expect(tickets.redeem('')).toBeUndefined();
  expect(tickets.redeem(first.ticket)).toBe('first');
});

test('a ticket expires at the time that it states', async () => {
  const clock = new FakeClock();
  const tickets = new Tickets<string>(clock);
  const [early, late] = [tickets.issue('a', 'early'), tickets.issue('a', 'late')];
  await clock.advance(early.expiresAtMs - clock.nowMs() - 1);
  expect(tickets.redeem(early.ticket)).toBe('early');
  await clock.advance(1);
  expect(tickets.redeem(late.ticket)).toBeUndefined();
});

test("a client's unused tickets are limited, and using one frees its slot", () => {
  const tickets = new Tickets<number>(new FakeClock());
  const issued = Array.from({ length: TICKETS_PER_CLIENT_MAX }, (_, i) => tickets.issue('a', i));
  expect(() => tickets.issue('a', 0)).toThrow('this client is at the limit of 256 unused tickets');
  expect(tickets.redeem(tickets.issue('b', 7).ticket)).toBe(7);
  tickets.redeem(issued[0]?.ticket ?? '');
  expect(tickets.redeem(tickets.issue('a', 8).ticket)).toBe(8);
});

test('unused tickets are limited in total until they expire', async () => {
  const clock = new FakeClock();
  const tickets = new Tickets<number>(clock);
  for (let i = 0; i < TICKETS_MAX; i++) tickets.issue(`client-${i}`, i);
  expect(() => tickets.issue('late', 0)).toThrow('the gateway is at the limit of 4096 unused tickets');
  await clock.advance(TICKET_LIFETIME_MS);
  expect(tickets.redeem(tickets.issue('late', 9).ticket)).toBe(9);
});
