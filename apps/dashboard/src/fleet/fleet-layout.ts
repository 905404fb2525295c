/**
 * Computes the position of every host's cell. Groups are laid out in order as a strip treemap (Bederson,
 * Shneiderman and Wattenberg, 2002), with areas proportional to their host counts. The cells of a group fill
 * its box.
 *
 * 1. Cell `i` belongs to host `i` in group order. Cells do not overlap.
 * 2. The layout has the requested width. It exceeds the requested height only if cells would otherwise be
 *    smaller than SIDE_MIN.
 */
import { cellBox, fleetGrid, sideOf, type Box, type FleetGrid } from './fleet-grid.ts';
import type { HostGroup } from './group-hosts.ts';

export interface FleetLayout {
  readonly width: number;
  readonly height: number;
  readonly cells: number;
  readonly titles: readonly GroupTitle[];
  /** The innermost groups, each with the index of its first cell. */
  readonly grids: readonly { readonly first: number; readonly grid: FleetGrid }[];
}

export interface GroupTitle {
  readonly text: string;
  readonly hosts: number;
  /** 0 for the outer groups. */
  readonly level: number;
  readonly box: Box;
}

const NOWHERE: Box = { x: 0, y: 0, width: 0, height: 0 };
const SIDE_MIN = 7;
const GROW = 1.2;
const GROWS_MAX = 60;
/** Per nesting level: the height of a title and the gap between groups. */
const TITLE_HEIGHTS = [19, 17] as const;
const GROUP_GAPS = [10, 6] as const;
/**
 * Each group's weight is increased by this fraction of the average, so that small groups fit their titles.
 */
const EVENING_SHARE = 0.15;
/** The preferred width-to-height ratio of a group's box. */
const BOX_ASPECT = 1.6;
const CELL_GROWTH_MAX = 2;
const ROW_HEIGHT_MIN = 48;
/** Maximum fraction of a row's width that gaps may use. */
const GAPS_SHARE_MAX = 0.2;

/** The layout of `root` in `width` × `height` CSS pixels. */
export function layoutFleet(root: HostGroup, width: number, height: number): FleetLayout {
  let tried = layoutAtSize(root, width, height);
  for (let i = 0, high = height; i < GROWS_MAX && smallestSide(tried) < SIDE_MIN; i++) {
    high *= GROW;
    tried = layoutAtSize(root, width, high);
  }
  return tried;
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

function layoutAtSize(root: HostGroup, width: number, height: number): FleetLayout {
  const titles: GroupTitle[] = [];
  const grids: { first: number; grid: FleetGrid }[] = [];
  let cells = 0;
  const fill = (group: HostGroup, box: Box, level: number): void => {
    if (group.parts.length === 0) {
      grids.push({ first: cells, grid: fleetGrid(group.hosts.length, box) });
      cells += group.hosts.length;
      return;
    }
    const boxes = strips(
      group.parts.map(({ hosts }) => hosts.length),
      box,
      GROUP_GAPS[level] ?? 0,
    );
    group.parts.forEach((part, i) => {
      const whole = boxes[i] as Box;
      const titleHeight = Math.min(TITLE_HEIGHTS[level] ?? 0, whole.height / 2);
      titles.push({
        text: part.title,
        hosts: part.hosts.length,
        level,
        box: { ...whole, height: titleHeight },
      });
      fill(part, { ...whole, y: whole.y + titleHeight, height: whole.height - titleHeight }, level + 1);
    });
  };
  fill(root, { x: 0, y: 0, width, height }, 0);
  return { width, height, cells, titles, grids: capCellSizes(grids) };
}

/** Limits the cells of small groups to about twice the size of the largest group's cells. */
function capCellSizes(grids: FleetLayout['grids']): FleetLayout['grids'] {
  if (grids.length < 2) return grids;
  const typical = grids.reduce((most, each) => (each.grid.cells > most.grid.cells ? each : most)).grid;
  const { width, height } = cellBox(typical, 0);
  return grids.map(({ first, grid }) => {
    const { box, columns, rows, gap } = grid;
    const most = {
      width: columns * (CELL_GROWTH_MAX * width + gap) - gap,
      height: rows * (CELL_GROWTH_MAX * height + gap) - gap,
    };
    if (most.width >= box.width && most.height >= box.height) return { first, grid };
    const small = {
      ...box,
      width: Math.min(box.width, most.width),
      height: Math.min(box.height, most.height),
    };
    return { first, grid: fleetGrid(grid.cells, small) };
  });
}

function smallestSide({ grids }: FleetLayout): number {
  return grids.reduce((side, { grid }) => Math.min(side, sideOf(grid)), Infinity);
}

/** Lays out one box per count, row by row. A row ends when another box would worsen its aspect ratios. */
function strips(counts: readonly number[], box: Box, gap: number): readonly Box[] {
  const average = sumOf(counts) / counts.length;
  const weights = counts.map((count) => count + EVENING_SHARE * average);
  const total = sumOf(weights);
  const rows: number[][] = [];
  let row: number[] = [];
  for (const weight of weights) {
    const longer = [...row, weight];
    if (row.length > 0 && aspectPenalty(longer, total, box) > aspectPenalty(row, total, box)) {
      rows.push(row);
      row = [weight];
    } else row = longer;
  }
  rows.push(row);
  return boxesOf(withoutFlatRows(rows, total, box), total, box, gap);
}

/** Merges rows that are too flat for a title and cells into a neighbouring row. */
function withoutFlatRows(rows: readonly number[][], total: number, box: Box): readonly number[][] {
  const joined: number[][] = [];
  for (const row of rows) {
    const before = joined.at(-1);
    const flat = (each: readonly number[]): boolean => (box.height * sumOf(each)) / total < ROW_HEIGHT_MIN;
    if (before !== undefined && (flat(row) || flat(before))) before.push(...row);
    else joined.push([...row]);
  }
  return joined;
}

/** Returns the mean deviation of a row's boxes from the preferred aspect ratio. */
function aspectPenalty(row: readonly number[], total: number, box: Box): number {
  const sum = sumOf(row);
  const height = (box.height * sum) / total;
  const off = row.map((weight) => Math.abs(Math.log((box.width * weight) / sum / height / BOX_ASPECT)));
  return sumOf(off) / row.length;
}

function boxesOf(rows: readonly number[][], total: number, box: Box, gap: number): readonly Box[] {
  const boxes: Box[] = [];
  let y = box.y;
  const high = box.height - (rows.length - 1) * gap;
  for (const row of rows) {
    const sum = sumOf(row);
    const height = (high * sum) / total;
    const between = Math.min(gap, (GAPS_SHARE_MAX * box.width) / row.length);
    const wide = box.width - (row.length - 1) * between;
    let x = box.x;
    for (const weight of row) {
      const width = (wide * weight) / sum;
      boxes.push({ x, y, width, height });
      x += width + between;
    }
    y += height + gap;
  }
  return boxes;
}

function sumOf(numbers: readonly number[]): number {
  return numbers.reduce((sum, each) => sum + each, 0);
}

function contains({ x, y, width, height }: Box, px: number, py: number): boolean {
  return px >= x && py >= y && px < x + width && py < y + height;
}
