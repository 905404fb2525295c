import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  SESSION_LIFETIME_MS,
  SIGN_OUTS_MAX,
  SIGN_OUTS_PER_TOKEN_MAX,
  SignOuts,
  type SignOut,
} from './sign-outs.ts';

const NOW_MS = 1_800_000_000_000;
const entry = (token: number, session: number): SignOut => ({
  tokenId: `t${token}`,
  sessionId: `s${session}`,
  expiresAtMs: NOW_MS + 1_000 + Math.floor(session / 2),
});
const has = (list: SignOuts, { sessionId: id, ...rest }: SignOut): boolean =>
  list.has({ id, generation: 0, ...rest });

test('lists converge in any order of merges, and no sign-out is lost', async () => {
  const step = fc.record({
    from: fc.nat(2),
    to: fc.nat(2),
    token: fc.nat(1),
    first: fc.nat(300),
    count: fc.nat(80),
  });
  const property = fc.property(fc.array(step, { maxLength: 12 }), (steps) => {
    const lists = [new SignOuts(), new SignOuts(), new SignOuts()];
    const ended = steps.flatMap(({ from, to, token, first, count }) => {
      const added = Array.from({ length: count }, (_, i) => entry(token, first + i));
      lists[from]?.merge(added, NOW_MS);
      lists[to]?.merge(lists[from]?.entries ?? [], NOW_MS);
      return added;
    });
    for (const from of lists) for (const to of lists) to.merge(from.entries, NOW_MS);
    expect(new Set(lists.map(({ digest }) => digest)).size).toBe(1);
    for (const list of lists) {
      expect(ended.filter((one) => !has(list, one))).toEqual([]);
      expect([has(list, entry(2, 0)), has(list, entry(0, 1_000))]).toEqual([false, false]);
      expect(list.entries.length).toBeLessThanOrEqual(2 * (SIGN_OUTS_PER_TOKEN_MAX + 1));
    }
  });
  await fc.assert(property);
});

test('at the total limit, the oldest sessions of all tokens end', () => {
  const list = new SignOuts();
  const ended = Array.from({ length: SIGN_OUTS_MAX + 500 }, (_, i) => entry(i, i));
  list.merge(ended, NOW_MS);
  expect(list.entries).toHaveLength(SIGN_OUTS_MAX + 1);
  expect(ended.every((one) => has(list, one))).toBe(true);
  expect([has(list, entry(-1, 0)), has(list, entry(-1, 600))]).toEqual([true, false]);
});

test('expired, malformed and far-future entries are dropped', () => {
  const list = new SignOuts();
  const cutoff = (expiresAtMs: number): SignOut => ({ tokenId: '', sessionId: '', expiresAtMs });
  list.merge(
    [cutoff(Infinity), cutoff(NaN), { ...entry(0, 0), tokenId: 'x'.repeat(33) }, entry(1, 1)],
    NOW_MS,
  );
  expect(list.entries).toEqual([entry(1, 1)]);
  list.merge([], NOW_MS + SESSION_LIFETIME_MS);
  expect([list.entries, list.digest]).toEqual([[], '']);
});
