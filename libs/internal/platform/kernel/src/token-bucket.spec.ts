import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { TokenBucket } from './token-bucket.ts';

test('in any interval a bucket admits at most its rate, one burst and one request', async () => {
  const steps = fc.array(fc.tuple(fc.integer({ min: 1, max: 500 }), fc.integer({ min: 0, max: 2_000 })));
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 10_000 }), steps, (perSecond, takes) => {
      const bucket = new TokenBucket(perSecond, 0);
      let [nowMs, taken] = [0, 0];
      for (const [amount, afterMs] of takes) {
        nowMs += afterMs;
        if (bucket.waitMs(nowMs) > 0) continue;
        bucket.take(amount, nowMs);
        taken += amount;
        expect(taken).toBeLessThanOrEqual(perSecond * (1 + nowMs / 1_000) + 500 + 1e-6);
      }
    }),
  );
});

test('taking more tokens than are available leaves a debt', () => {
  const bucket = new TokenBucket(100, 0);
  bucket.take(150, 0);
  expect(bucket.waitMs(0)).toBe(500);
  bucket.take(100, 0);
  expect(bucket.waitMs(500)).toBe(1_000);
});

test('a bucket reports its recent consumption rate', () => {
  const bucket = new TokenBucket(100, 0);
  for (let second = 0; second < 60; second++) bucket.take(40, second * 1_000);
  expect(bucket.rate(59_500)).toBeCloseTo(40, 0);
  expect(bucket.rate(120_000)).toBeLessThan(1);
});

test('tryTake admits one burst and then the refill rate, without debt', () => {
  const bucket = new TokenBucket(2, 0, 3);
  const takeFour = (nowMs: number): boolean[] => Array.from({ length: 4 }, () => bucket.tryTake(1, nowMs));
  expect(takeFour(0)).toEqual([true, true, true, false]);
  expect(bucket.waitMs(0, 1)).toBe(500);
  expect(takeFour(500)).toEqual([true, false, false, false]);
  expect(takeFour(60_000)).toEqual([true, true, true, false]);
});
