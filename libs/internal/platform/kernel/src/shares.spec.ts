import { expect, test } from 'vitest';
import { Holdings, Shares, UNKNOWN_CLIENT } from './shares.ts';

/** Lets each client take all that it can, in turn. Returns the amount that each took. */
function flood(holdings: Holdings, ...clients: readonly string[]) {
  return clients.map((client) => {
    const shares = new Shares(1_000, holdings.total, () => new Holdings(holdings));
    let taken = 0;
    for (; shares.admits(client); taken++) {
      holdings.add(client, 1);
      shares.charge(client, 1);
    }
    return taken;
  });
}

test('one client reaches the limit, and each further client leaves half of the reserve', () => {
  expect(flood(new Holdings(), 'a', 'b', 'c', 'd', 'a', 'b')).toEqual([1_000, 125, 63, 31, 0, 0]);
});

test('a large client continues if another client is larger', () => {
  expect(flood(new Holdings([['steady', 300]]), 'flood', 'steady')).toEqual([700, 125]);
});

test('a client whose holdings are unknown cannot take the whole reserve', () => {
  expect(flood(new Holdings([[UNKNOWN_CLIENT, 1_000]]), 'flood', 'small')).toEqual([125, 63]);
});

test('no number of clients exceeds the reserve', () => {
  const holdings = new Holdings();
  flood(holdings, ...Array.from({ length: 50 }, (_, i) => `c${i}`));
  expect(holdings.total).toBe(1_250);
});
