/**
 * Computes the position of every host's cell, and finds cells by position.
 *
 * 1. Cell `i` belongs to host `i` in group order. Cells have equal sizes and do not overlap.
 * 2. The layout has the requested width. It exceeds the requested height only if cells would otherwise be
 *    too small.
 */
import { cellBox, fleetGrid, sideOf, SIDE_MIN, type Box } from './fleet-grid.ts';
import type { HostGroup } from './group-hosts.ts';
import { layoutGroups, type GroupLayout } from './group-layout.ts';

export interface FleetLayout extends GroupLayout {
  readonly width: number;
  readonly cells: number;
}

const NOWHERE: Box = { x: 0, y: 0, width: 0, height: 0 };
const GROW = 1.2;
const GROWS_MAX = 60;

/** The layout of `root` in `width` × `height` CSS pixels. */
export function layoutFleet(root: HostGroup, width: number, height: number): FleetLayout {
  const cells = root.hosts.length;
  if (root.parts.length > 0) return { width, cells, ...layoutGroups(root, width, height) };
  let grid = fleetGrid(cells, { x: 0, y: 0, width, height });
  for (let i = 0; i < GROWS_MAX && sideOf(grid) < SIDE_MIN; i++)
    grid = fleetGrid(cells, { ...grid.box, height: grid.box.height * GROW });
  return { width, height: grid.box.height, cells, frames: [], grids: [{ first: 0, grid }] };
}

/** The box of cell `index`. */
export function boxOfCell({ grids }: FleetLayout, index: number): Box {
  const found = grids.findLast(({ first }) => first <= index);
  return found === undefined ? NOWHERE : cellBox(found.grid, index - found.first);
}

/** The cell at a point; undefined between and after the cells. */
export function cellAt({ grids }: FleetLayout, x: number, y: number): number | undefined {
  for (const { first, grid } of grids) {
    const { box, cells, columns, rows, gap } = grid;
    if (!contains(box, x, y)) continue;
    const column = Math.min(columns - 1, Math.floor(((x - box.x) / (box.width + gap)) * columns));
    const row = Math.min(rows - 1, Math.floor(((y - box.y) / (box.height + gap)) * rows));
    const index = row * columns + column;
    return index < cells && contains(cellBox(grid, index), x, y) ? first + index : undefined;
  }
  return undefined;
}

export type Step = 'left' | 'right' | 'up' | 'down' | 'home' | 'end';

/** Returns the cell that the focus moves to from `index`. It stops at the edges and crosses group borders. */
export function stepCell(layout: FleetLayout, index: number, step: Step): number {
  const last = layout.cells - 1;
  switch (step) {
    case 'left':
      return Math.max(0, index - 1);
    case 'right':
      return Math.min(last, index + 1);
    case 'up':
      return nearest(layout, index, -1);
    case 'down':
      return nearest(layout, index, 1);
    case 'home':
      return 0;
    case 'end':
      return last;
  }
}

/** Horizontal distance is weighted more, because users expect the cell directly above or below. */
const SIDEWAYS_WEIGHT = 3;

function nearest(layout: FleetLayout, index: number, direction: 1 | -1): number {
  const from = boxOfCell(layout, index);
  let best = { index, distance: Infinity };
  for (const { first, grid } of layout.grids) {
    for (let i = 0; i < grid.cells; i++) {
      const to = cellBox(grid, i);
      const ahead = direction === 1 ? to.y - (from.y + from.height) : from.y - (to.y + to.height);
      if (ahead < 0) continue;
      const aside = Math.abs(to.x + to.width / 2 - from.x - from.width / 2);
      const distance = ahead + SIDEWAYS_WEIGHT * aside;
      if (distance < best.distance) best = { index: first + i, distance };
    }
  }
  return best.index;
}

function contains({ x, y, width, height }: Box, px: number, py: number): boolean {
  return px >= x && py >= y && px < x + width && py < y + height;
}
