import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { caseCount } from '../../../../tools/services/seeds.mjs';
import type { Box } from './fleet-grid.ts';
import { boxOfCell, cellAt, layoutFleet, stepCell, type FleetLayout } from './fleet-layout.ts';
import type { FleetHost } from './fleet-store.ts';
import { groupHosts, labelNames } from './group-hosts.ts';

function hosts(
  count: number,
  labels: (i: number) => Readonly<Record<string, string>> = () => ({}),
): FleetHost[] {
  return Array.from({ length: count }, (_, i) => {
    const nothing = { intervalMs: 1_000, seenAtMs: 0, now: undefined, value: undefined, trail: [] };
    return { id: `h${i}`, labels: labels(i), ...nothing };
  });
}

const boxes = (layout: FleetLayout): Box[] =>
  Array.from({ length: layout.cells }, (_, i) => boxOfCell(layout, i));
const areaOf = (all: readonly Box[]): number =>
  all.reduce((sum, { width, height }) => sum + width * height, 0);

const count = fc.integer({ min: 1, max: 600 });
const racks = fc.integer({ min: 1, max: 40 });
const width = fc.integer({ min: 320, max: 2_600 });
const height = fc.integer({ min: 240, max: 1_400 });

describe('the map', () => {
  test('has a cell for every host, within bounds and without overlap, with or without groups', async () => {
    await fc.assert(
      fc.property(count, racks, racks, width, height, (n, outer, inner, w, h) => {
        const all = hosts(n, (i) => ({ rack: String(i % outer), row: String(i % inner) }));
        const layout = layoutFleet(groupHosts(all, ['rack', 'row']), w, h);
        expect(layout.cells).toBe(n);
        const cells = boxes(layout);
        for (const box of cells) {
          expect(box.x >= 0 && box.x + box.width <= w + 1).toBe(true);
          expect(box.y >= 0 && box.y + box.height <= layout.height + 1).toBe(true);
        }
        cells.forEach((box, i) => {
          expect(cellAt(layout, box.x + box.width / 2, box.y + box.height / 2)).toBe(i);
        });
      }),
      { numRuns: caseCount(60) },
    );
  });

  test.each([
    [10, 1440, 700],
    [50, 1440, 700],
    [1_000, 1440, 700],
    [1_000, 2560, 1240],
    [1_000, 366, 560],
    [10_000, 2560, 1240],
  ])('fills the window: %d hosts in %d × %d', (n, w, h) => {
    const layout = layoutFleet(groupHosts(hosts(n), []), w, h);
    expect(layout.height).toBe(h);
    expect(areaOf(boxes(layout)) / (w * h)).toBeGreaterThan(0.75);
  });

  test.each([
    [200, 12],
    [1_000, 7],
    [1_000, 40],
    [1_001, 3],
  ])('still fills it in groups: %d hosts in %d racks', (n, groups) => {
    const all = hosts(n, (i) => ({ rack: String(Math.floor((i * groups) / n)) }));
    const layout = layoutFleet(groupHosts(all, ['rack']), 1400, 700);
    expect(layout.height).toBe(700);
    expect(areaOf(boxes(layout)) / (1400 * 700)).toBeGreaterThan(0.55);
  });

  test('cells have one size in all groups, and each lies within the frames of its groups', async () => {
    const skew = fc.integer({ min: 1, max: 4 });
    await fc.assert(
      fc.property(count, racks, skew, width, height, (n, groups, power, w, h) => {
        const all = hosts(n, (i) => ({
          rack: String(Math.floor(groups * (i / n) ** power)),
          row: `${i % 3}`,
        }));
        const root = groupHosts(all, ['rack', 'row']);
        const layout = layoutFleet(root, w, h);
        const cells = boxes(layout);
        expect(new Set(cells.map((box) => `${box.width} ${box.height}`)).size).toBe(1);
        expect(layout.frames).toHaveLength(root.parts.flatMap((part) => [part, ...part.parts]).length);
        for (const { group, box } of layout.frames) {
          const isInside = (cell: Box): boolean =>
            cell.x > box.x &&
            cell.y > box.y &&
            cell.x + cell.width < box.x + box.width &&
            cell.y + cell.height < box.y + box.height;
          expect(root.hosts.filter((_, i) => isInside(cells[i] as Box))).toEqual(group.hosts);
        }
      }),
      { numRuns: caseCount(40) },
    );
  });

  test.each([366, 980, 1_400])('51 hosts in two levels of groups all show their names at %d px', (w) => {
    const all = hosts(51, (i): Record<string, string> => (i ? { role: `${i % 5}`, zone: `${i % 3}` } : {}));
    const { grids } = layoutFleet(groupHosts(all, ['role', 'zone']), w, 690);
    expect(new Set(grids.map(({ grid }) => grid.detail))).toEqual(new Set(['card']));
  });

  test('grows beyond the window rather than shrink cells to nothing', () => {
    const layout = layoutFleet(groupHosts(hosts(10_000), []), 366, 500);
    expect(layout.height).toBeGreaterThan(500);
    expect(Math.min(...boxes(layout).map((box) => Math.min(box.width, box.height)))).toBeGreaterThanOrEqual(
      6,
    );
  });

  test('gaps belong to no host', () => {
    const layout = layoutFleet(groupHosts(hosts(3), []), 1_200, 300);
    const { x, y, width: w } = boxOfCell(layout, 0);
    expect(cellAt(layout, x + w + 2, y + 5)).toBeUndefined();
    expect(cellAt(layout, -1, 0)).toBeUndefined();
  });

  test('the focus moves by rows and columns, across groups, and stops at the edges', () => {
    const all = hosts(8, (i) => ({ rack: i < 4 ? 'a' : 'b' }));
    const layout = layoutFleet(groupHosts(all, ['rack']), 300, 900);
    const last = layout.cells - 1;
    expect([stepCell(layout, 0, 'left'), stepCell(layout, 0, 'up'), stepCell(layout, last, 'right')]).toEqual(
      [0, 0, last],
    );
    let at = 0;
    const seen = [at];
    for (let i = 0; i < 20; i++) seen.push((at = stepCell(layout, at, 'down')));
    expect(at).toBeGreaterThanOrEqual(4);
    const xs = seen.map((index) => boxOfCell(layout, index).x);
    expect(new Set(xs).size).toBe(1);
    expect([stepCell(layout, 5, 'home'), stepCell(layout, 2, 'end')]).toEqual([0, last]);
  });
});

describe('groups', () => {
  test('are in natural order with unlabelled hosts last, and hosts keep their order', () => {
    const all = hosts(5, (i): Record<string, string> =>
      i === 2 ? {} : { rack: ['r10', 'r9', '', 'r9', 'r10'][i] as string },
    );
    const { parts, hosts: ordered } = groupHosts(all, ['rack']);
    expect(parts.map(({ title }) => title)).toEqual(['rack r9', 'rack r10', 'no rack']);
    expect(ordered.map(({ id }) => id)).toEqual(['h1', 'h3', 'h0', 'h4', 'h2']);
  });

  test('a second label splits each group', () => {
    const all = hosts(4, (i) => ({ rack: String(i % 2), role: i < 2 ? 'db' : 'web' }));
    const { parts } = groupHosts(all, ['rack', 'role']);
    expect(parts.map(({ parts: inner }) => inner.map(({ title }) => title))).toEqual([
      ['role db', 'role web'],
      ['role db', 'role web'],
    ]);
  });

  test('mark invisible characters in their titles', () => {
    const { parts } = groupHosts(
      hosts(1, () => ({ rack: 'a\u202eb' })),
      ['rack'],
    );
    expect(parts[0]?.title).toBe('rack a⟨U+202E⟩b');
  });

  test('can be made by any label that a host has', () => {
    const all = hosts(2, (i): Record<string, string> =>
      i === 0 ? { zone: 'a', synthetic: 'true' } : { role: 'db' },
    );
    expect(labelNames(all)).toEqual(['role', 'zone']);
  });
});
