import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Ledger } from './ledger.ts';

type Step =
  | { readonly kind: 'append'; readonly gap: number; readonly laterMs: number; readonly bytes: number }
  | { readonly kind: 'drop'; readonly count: number };
const anyStep: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 5,
    arbitrary: fc.record({
      kind: fc.constant('append' as const),
      gap: fc.nat(2),
      laterMs: fc.integer({ min: -3, max: 5 }),
      bytes: fc.integer({ min: 1, max: 9 }),
    }),
  },
  fc.record({ kind: fc.constant('drop' as const), count: fc.nat(4) }),
);

test('the ledger matches a plain list, even when time goes back', async () => {
  await fc.assert(
    fc.property(fc.array(anyStep, { maxLength: 200 }), fc.nat(40), fc.nat(60), (steps, bytes, timeMs) => {
      const ledger = new Ledger();
      let list: { index: number; timeMs: number; bytes: number }[] = [];
      let index = 0;
      let nowMs = 20;
      for (const step of steps) {
        if (step.kind === 'append') {
          index += 1 + step.gap;
          nowMs += step.laterMs;
          ledger.append(index, nowMs, step.bytes);
          list = list.map((entry) => ({ ...entry, timeMs: Math.min(entry.timeMs, nowMs) }));
          list.push({ index, timeMs: nowMs, bytes: step.bytes });
        } else {
          const before = list[step.count]?.index ?? index + 1;
          ledger.dropBefore(before);
          list = list.filter((entry) => entry.index >= before);
        }
      }
      const sum = (entries: typeof list): number => entries.reduce((total, entry) => total + entry.bytes, 0);
      const middle = list[list.length >> 1]?.index ?? 0;
      expect(ledger.length).toBe(list.length);
      expect(ledger.bytes).toBe(sum(list));
      expect(ledger.bytesAfter(middle)).toBe(sum(list.filter((entry) => entry.index > middle)));
      expect(ledger.since(timeMs)).toBe(list.find((entry) => entry.timeMs >= timeMs)?.index);
      const newest = list.find((_, i) => sum(list.slice(i)) <= bytes);
      expect(ledger.newest(bytes)).toBe(newest?.index);
    }),
    { numRuns: 500 },
  );
});
