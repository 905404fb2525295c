import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { appendPanel, placePanels } from './layout.ts';
import type { Panel } from './schema.ts';

const PANEL: Panel = { type: 'stat', x: 0, y: 0, w: 12, h: 4 };
const scopeOf = (length: number) =>
  new Map([['v', { options: Array.from({ length }, (_, i) => ({ value: String(i) })) }]]);

test('panels and their copies never overlap or leave the grid', async () => {
  const size = fc.integer({ min: 1, max: 24 });
  const box = fc.record({
    x: fc.nat(23),
    y: fc.nat(20),
    w: size,
    h: size,
    repeat: fc.constantFrom('v', undefined),
    repeatColumns: size,
  });
  await fc.assert(
    fc.property(fc.array(box), (boxes) => {
      const { placed } = placePanels(
        boxes.map((each) => ({ ...PANEL, ...each })),
        scopeOf(5),
      );
      for (const a of placed) {
        expect(a.x + a.w).toBeLessThanOrEqual(24);
        expect(
          placed.filter((b) => a.x < b.x + b.w && b.x < a.x + a.w && a.y < b.y + b.h && b.y < a.y + a.h),
        ).toHaveLength(1);
      }
    }),
  );
});

test('each copy has one value, and the copies beyond the limit are counted', () => {
  const { placed, omitted } = placePanels([{ ...PANEL, repeat: 'v', repeatColumns: 4 }], scopeOf(60));
  expect(omitted).toBe(10);
  expect(placed[5]).toMatchObject({ x: 6, y: 4, w: 6 });
  expect(placed[5]?.scope.get('v')?.options).toEqual([{ value: '5' }]);
});

test('new panels fill a line before they start the next', () => {
  expect([PANEL, PANEL, PANEL].reduce<Panel[]>(appendPanel, []).map(({ x, y }) => `${x},${y}`)).toEqual([
    '0,0',
    '12,0',
    '0,4',
  ]);
});
